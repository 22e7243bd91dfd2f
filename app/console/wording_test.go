package console

import (
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"waybill/reconcile/ingest"
)

func TestUnknownTypeOfChargeIsExplainedWithoutInternalNames(t *testing.T) {
	t.Parallel()
	read, err := ingest.Inspect(t.Context(), ingest.Input{Name: "1.csv", Content: strings.NewReader(
		"invoice_no,invoice_date,carrier,account,currency,line_no,kind,tracking_no,amount,invoice_total\n" +
			"I1,2026-03-16,sim,SIM-1,USD,1,freight,T1,6.00,1.00\nI1,2026-03-16,sim,SIM-1,USD,2,Goodwill,T1,-5.00,1.00\n")}, ingest.Options{})
	require.NoError(t, err)
	shown := fmt.Sprintf("%+v", read[0])
	require.Contains(t, shown, "this type of charge is new")
	require.NotContains(t, shown, "invoice_level")
}
