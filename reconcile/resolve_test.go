package reconcile_test

import (
	"testing"

	"github.com/stretchr/testify/require"

	"waybill/carrier"
	"waybill/carrier/invoice"
	"waybill/reconcile"
)

func TestResolverChoosesAmongCopies(t *testing.T) {
	t.Parallel()
	line := func(no int, cents, stated int64) invoice.Line {
		l := charge(lineNo(no), amount(cents)).Line
		l.StatedCents = stated
		return l
	}
	onAccount := func(account string) []invoice.Line {
		l := line(1, 10, 10)
		l.Account = account
		return []invoice.Line{l}
	}
	euros := line(1, 5, 5)
	euros.Amount = carrier.Money{Cents: 5, Currency: "EUR"}
	type files = [][]invoice.Line
	for name, tt := range map[string]struct {
		files files
		found []reconcile.Reason
		// counted has the sum of each invoice that counts.
		counted []int64
	}{
		"InParts":             {files{{line(1, 10, 30)}, {line(2, 20, 30)}}, nil, []int64{30}},
		"Incomplete":          {files{{line(1, 10, 30)}}, []reconcile.Reason{reconcile.LinesMissTotal}, []int64{10}},
		"TotalsDiffer":        {files{{line(1, 10, 30), line(2, 20, 31)}}, []reconcile.Reason{reconcile.TotalsDiffer}, []int64{30}},
		"CheapestCounts":      {files{{line(1, 40, 40)}, {line(1, 30, 30)}}, []reconcile.Reason{reconcile.OtherContent}, []int64{30}},
		"CompleteBeforeCheap": {files{{line(1, 10, 30)}, {line(1, 40, 40)}}, []reconcile.Reason{reconcile.OtherContent}, []int64{40}},
		"AccountLostItsZeros": {files{onAccount("0123"), onAccount("123"), onAccount("1230")}, []reconcile.Reason{reconcile.SameContent}, []int64{10, 10}},
		"SentTwiceMore":       {files{{line(1, 10, 10)}, {line(1, 10, 10)}, {line(1, 10, 10)}}, []reconcile.Reason{reconcile.SameContent, reconcile.SameContent}, []int64{10}},
		"TwoCurrencies":       {files{{line(1, 10, 10)}, {euros}}, nil, []int64{5, 10}},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			var copies []*reconcile.Copy
			for _, lines := range tt.files {
				c := reconcile.NewCopy(lines[0])
				for _, l := range lines {
					c.Add(l)
				}
				copies = append(copies, c)
			}
			resolution, err := reconcile.Resolver{AsOf: rules.AsOf}.Resolve(copies)
			require.NoError(t, err)
			var found []reconcile.Reason
			for _, f := range resolution.Findings {
				found = append(found, f.Why)
			}
			require.Equal(t, tt.found, found)
			var counted []int64
			for _, v := range resolution.Versions {
				counted = append(counted, v.Lines.Cents)
			}
			require.Equal(t, tt.counted, counted)
		})
	}
}
