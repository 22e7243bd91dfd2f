package caller

import (
	"testing"

	"waybill/test"
	"waybill/test/testdb"
)

func TestMain(m *testing.M) { test.Main(testdb.Lending{M: m}) }
