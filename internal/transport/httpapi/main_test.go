package httpapi

import (
	"testing"

	"go.uber.org/goleak"

	"waybill/test/testdb"
)

// TestMain fails if a test leaves a goroutine behind, or if the contract documents an answer that none of them got.
func TestMain(m *testing.M) { goleak.VerifyTestMain(testdb.Lending{M: contractTests{m}}) }
