package printing

import (
	"testing"
	"uuid"

	"github.com/stretchr/testify/require"

	"waybill/carrier"
	"waybill/order/printing/printingtest"
)

func TestEveryZPLFileStartsFromACleanPrinter(t *testing.T) {
	t.Parallel()
	f := setup(t)
	result := f.run(Request{Format: carrier.ZPL, Forms: true, IDs: []uuid.UUID{
		printingtest.Label(t, f.db, []carrier.Document{zpl("^LH10,12^POI^FDFIRST^FS^MCN")},
			carrier.Form{Kind: carrier.HighValueReport, Document: zpl("^FDREPORT^FS"), Copies: 2}),
		f.label(zpl("^FDSECOND^FS")),
	}})
	const reset = printingtest.Reset
	require.Equal(t, reset+"^XA^LH10,12^POI^FDFIRST^FS^MCN^XZ\n"+reset+"^XA^FDREPORT^FS^XZ\n"+reset+"^XA^FDREPORT^FS^XZ\n"+reset+"^XA^FDSECOND^FS^XZ\n",
		string(result.Document.Content))
}

func TestAZPLWaveHasOneResolution(t *testing.T) {
	t.Parallel()
	f := setup(t)
	at := func(dpi int) uuid.UUID {
		id := f.label(zpl("a"))
		f.exec(`UPDATE label_intents SET request = json_build_object('label_dpi', $2::int) WHERE label_id = $1`, id, dpi)
		return id
	}
	fine, alsoFine, stated, unstated := at(300), at(300), at(203), f.label(zpl("a"))
	refused := func(ids ...uuid.UUID) (all []uuid.UUID) {
		for _, p := range f.run(Request{Format: carrier.ZPL, IDs: ids}).Problems {
			require.Equal(t, Incompatible, p.Reason)
			all = append(all, p.ID)
		}
		return all
	}
	require.Empty(t, refused(stated, unstated))
	require.Equal(t, []uuid.UUID{fine}, refused(fine, stated, unstated), "the majority decides")
	require.Equal(t, []uuid.UUID{unstated}, refused(fine, unstated), "the first label decides a tie")

	r := Request{Format: carrier.ZPL, IDs: []uuid.UUID{stated, fine, alsoFine}}
	result := f.run(r)
	require.Equal(t, "The label is for a 203 dpi printer, but this wave is for 300 dpi. Print it separately.", result.Problems[0].Detail)
	require.Contains(t, string(f.printOthers(r, result)), "^PW1200^LL1800")
}
