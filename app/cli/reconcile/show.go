package reconcile

import (
	"bufio"
	"cmp"
	"fmt"
	"time"

	"waybill/carrier"
	"waybill/internal/command"
	"waybill/reconcile"
	"waybill/reconcile/books"
	"waybill/reconcile/report"
)

type showCommand struct {
	ID       string        `arg:"" name:"finding-id" help:"An id from the report or from findings list."`
	Database databaseFlags `embed:""`
}

// Run prints the finding and its history, oldest first.
func (c *showCommand) Run(p *command.Process, x *exit) error {
	return x.with(p.Ctx, c.Database.forReading().withBooks(p.Ctx, func(b books.Books) error {
		f, history, err := b.View().Finding(p.Ctx, c.ID)
		if err != nil {
			return err
		}
		out := bufio.NewWriter(p.Stdout)
		for _, field := range shown(f) {
			if field[1] != "" {
				fmt.Fprintf(out, "%-13s %s\n", field[0], carrier.Sanitise(field[1]))
			}
		}
		parcels, err := b.LargestParcels(p.Ctx, f)
		if len(parcels) > 0 {
			fmt.Fprintf(out, "%-13s %d (findings parcels lists all)\n", "parcels", f.Parcels)
		}
		for _, parcel := range parcels {
			printRow(out, "", parcel.TrackingNo, money(parcel.DifferenceCents, f.Billed.Currency))
		}
		for _, h := range history {
			fmt.Fprintf(out, "%s  %s by %s: %s\n", h.At.UTC().Format(time.RFC3339), h.State, h.Actor, h.Why)
		}
		return cmp.Or(err, out.Flush())
	}))
}

// shown are a finding's fields, called as in exceptions.csv.
func shown(f reconcile.Finding) [][2]string {
	known := func(m carrier.Money) string {
		if m.Currency == "" {
			return ""
		}
		return money(m.Cents, m.Currency)
	}
	nonzero := func(cents int64) string {
		if cents == 0 {
			return ""
		}
		return money(cents, f.Billed.Currency)
	}
	return [][2]string{
		{"finding_id", f.ID},
		{"kind", string(f.Kind)},
		{"severity", string(f.Severity)},
		{"why", string(f.Why)},
		{"state", string(f.State)},
		{"first_seen", f.FirstSeen.String()},
		{"carrier", f.Carrier},
		{"account", f.Account},
		{"invoice_no", f.InvoiceNo},
		{"invoice_date", f.InvoiceDate.String()},
		{"line_no", f.LineNo},
		{"tracking_no", f.TrackingNo},
		{"order_id", f.Order()},
		{"shop", f.Shop},
		{"label_id", f.LabelID},
		{"intent_id", f.IntentID},
		{"billed", known(f.Billed)},
		{"expected", known(f.Expected)},
		{"difference", known(f.Difference)},
		{"tax", nonzero(f.Tax)},
		{"credited", nonzero(f.Credited)},
		{"dispute_status", string(f.DisputeStatus())},
		{"charge_text", f.Text},
		{"source", f.Source.String()},
		{"dispute_by", f.DisputeBy.String()},
		{"advice", report.Advice(f)},
		{"cause", string(f.CauseOrKind())},
	}
}
