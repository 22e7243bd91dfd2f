package store

import (
	"bytes"
	"cmp"
	"context"
	"fmt"
	"strconv"
	"strings"

	"github.com/jackc/pgx/v5"

	"waybill/carrier/invoice"
	"waybill/reconcile"
)

// batchBytes is the size of the lines that one transaction stores, which is about 5,000 lines.
const batchBytes = 512 << 10

// copier saves one batch of lines while the next is read.
type copier struct {
	// save runs on another goroutine, for one batch at a time. The batch is valid until it returns.
	save func(context.Context, *batch) error
	// filling is the next batch. saving is the previous one, which save is using while done is not nil.
	filling, saving batch
	done            chan error
}

// batch holds lines in the text format of COPY. They lack the ids of their copies, which may not exist yet.
type batch struct {
	text copyRow
	rows []batchRow
	// withIDs is a reused buffer.
	withIDs copyRow
}

// batchRow is a line that ends at an offset of its batch's text.
type batchRow struct {
	copy *reconcile.Copy
	end  int
}

// copyLines names the columns in the order in which copyTo and add write them.
const copyLines = `COPY invoice_lines (
		file_id, invoice_id, row_no, line_no, kind, correction, informative, tracking_no, master_no, original_no,
		reference, ship_date, charge_text, cents, carrier_label_id
	) FROM STDIN`

// add takes a line of a copy. An error is that of an earlier batch.
func (c *copier) add(ctx context.Context, of *reconcile.Copy, l invoice.Line) error {
	r := c.filling.text.number(int64(l.Source.Row))
	r = r.text(l.LineNo).text(string(l.Kind))
	r = r.truth(l.Correction).truth(l.Informative)
	r = r.text(l.TrackingNo).text(l.MasterTrackingNo).text(l.OriginalTrackingNo).text(l.Reference)
	r = r.date(l.ShipDate).text(l.Text).number(l.Amount.Cents).text(l.CarrierLabelID)
	r[len(r)-1] = '\n'
	c.filling.text, c.filling.rows = r, append(c.filling.rows, batchRow{of, len(r)})
	if len(r) < batchBytes {
		return nil
	}
	if err := c.wait(); err != nil {
		return err
	}
	c.filling, c.saving = c.saving, c.filling
	c.filling.text, c.filling.rows = c.filling.text[:0], c.filling.rows[:0]
	done := make(chan error, 1)
	c.done = done
	go func() { done <- c.save(ctx, &c.saving) }()
	return nil
}

// rest waits for the batch that is being saved, and returns the lines that have not been passed to save.
func (c *copier) rest() (*batch, error) { return &c.filling, c.wait() }

func (c *copier) wait() error {
	if c.done == nil {
		return nil
	}
	err := <-c.done
	c.done = nil
	return err
}

// copyTo inserts the lines. Their copies must have ids.
func (b *batch) copyTo(ctx context.Context, conn *pgx.Conn) error {
	if len(b.rows) == 0 {
		return nil
	}
	start := 0
	b.withIDs = b.withIDs[:0]
	for _, row := range b.rows {
		b.withIDs = append(b.withIDs.number(row.copy.FileID).number(row.copy.ID), b.text[start:row.end]...)
		start = row.end
	}
	if _, err := conn.PgConn().CopyFrom(ctx, bytes.NewReader(b.withIDs), copyLines); err != nil {
		return fmt.Errorf("copying lines: %w", err)
	}
	return nil
}

// copyRow is rows in the text format of COPY. Each field ends in a tab, the last in a line feed.
type copyRow []byte

func (r copyRow) number(n int64) copyRow { return append(strconv.AppendInt(r, n, 10), '\t') }

func (r copyRow) date(d invoice.Date) copyRow {
	return append(append(r, cmp.Or(d.String(), `\N`)...), '\t')
}

func (r copyRow) truth(b bool) copyRow {
	if b {
		return append(r, "t\t"...)
	}
	return append(r, "f\t"...)
}

// escapes are the characters that the format gives a meaning to.
var escapes = strings.NewReplacer(`\`, `\\`, "\t", `\t`, "\n", `\n`, "\r", `\r`)

func (r copyRow) text(s string) copyRow {
	if strings.ContainsAny(s, "\\\t\n\r") {
		s = escapes.Replace(s)
	}
	return append(append(r, s...), '\t')
}
