package archive

import "time"

// Copy is a stored copy of an invoice whose lines count. These rows are derived from Postgres for query engines, and are
// the only ones that change. Waybill never reads them.
type Copy struct {
	InvoiceID int64 `parquet:"invoice_id"`

	// WithInformative is true if its informative lines count too.
	WithInformative bool `parquet:"with_informative"`

	// RepeatedRows are the rows that another copy has as well, and that count there.
	RepeatedRows []int32 `parquet:"repeated_rows,list"`
}

// CopiesKey names the file of the copies of one invoice date.
func CopiesKey(day time.Time) string {
	return "invoice_copies/day=" + day.Format(time.DateOnly) + "/copies.parquet"
}
