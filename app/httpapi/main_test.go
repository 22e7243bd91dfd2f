package httpapi

import (
	"testing"

	"waybill/test"
	"waybill/test/testdb"
)

// TestMain fails if a test leaves a goroutine behind, or if the contract documents an answer that none of them got.
func TestMain(m *testing.M) { test.Main(testdb.Lending{M: contractTests{m}}) }
