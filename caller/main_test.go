package caller

import (
	"testing"

	"go.uber.org/goleak"

	"waybill/test/testdb"
)

// TestMain fails if a test leaves a goroutine behind.
func TestMain(m *testing.M) { goleak.VerifyTestMain(testdb.Lending{M: m}) }
