package query

import (
	"testing"

	"waybill/test"
)

func TestMain(m *testing.M) { test.Main(m) }
