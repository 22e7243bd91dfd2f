package ingest

import (
	"testing"

	"go.uber.org/goleak"

	"waybill/test/testdb"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(testdb.Lending{M: m}) }
