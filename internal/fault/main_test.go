//go:build faultinject

package fault_test

import (
	"testing"

	"waybill/test"
)

func TestMain(m *testing.M) { test.Main(m) }
