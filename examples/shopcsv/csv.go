package main

import (
	"bytes"
	"cmp"
	"encoding/csv"
	"errors"
	"fmt"
	"io"
	"os"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"unicode/utf8"

	"golang.org/x/text/encoding/unicode"
	"golang.org/x/text/transform"

	"waybill/client"
)

// columns are the required columns, as Shopify's export of orders names them. The export has a row for each
// line item, and only an order's first row has its status and address.
var columns = []string{
	"Name", "Financial Status", "Fulfillment Status", "Cancelled at", "Email", "Shipping Name", "Shipping Company",
	"Shipping Address1", "Shipping Address2", "Shipping City", "Shipping Province", "Shipping Zip", "Shipping Country", "Shipping Phone",
}

// weightColumn is optional, because Shopify exports no weights.
const weightColumn = "Weight (g)"

var aboutWeight = regexp.MustCompile(`(?i)weight|\b(grams?|kgs?|lbs?|oz)\b`)

// order is one order of the export, which ships as one parcel.
type order struct {
	name    string
	line    int
	cells   map[string]string
	request client.LabelRequest

	cancelled bool

	// result is empty until the run is done with the order.
	result, detail string
	needsPerson    bool
}

func (o *order) done(result, detail string) { o.result, o.detail = result, detail }
func (o *order) review(result, detail string) {
	o.result, o.detail, o.needsPerson = result, detail, true
}

// readExport returns the file's orders. Those that must not be sent already have a result.
func readExport(path string, defaults client.LabelRequest) ([]*order, error) {
	content, err := os.ReadFile(path) //nolint:gosec // G304: the user names the file.
	if err != nil {
		return nil, err
	}
	text, _, err := transform.String(unicode.BOMOverride(transform.Nop), string(content))
	if err != nil || !utf8.ValidString(text) || strings.Contains(text, "\x00") {
		return nil, errors.New(`the file is not UTF-8 text: save it as "CSV UTF-8"`)
	}
	reader, header, err := findHeader(strings.NewReplacer("\r\n", "\n", "\r", "\n").Replace(text))
	if err != nil {
		return nil, err
	}
	// Ignoring a column such as "Weight (kg)" would buy every label for the default weight.
	if i := slices.IndexFunc(header, aboutWeight.MatchString); i >= 0 && !slices.ContainsFunc(header, is(weightColumn)) {
		return nil, fmt.Errorf("the column %q is not understood: give whole grams in a column %q", header[i], weightColumn)
	}
	orders, err := readOrders(reader, header)
	if err == nil && len(orders) == 0 {
		return nil, errors.New("the file has no orders")
	}
	for _, o := range orders {
		if o.result == "" {
			o.interpret(defaults)
		}
	}
	return orders, err
}

// findHeader returns a reader of the rows below the header. A spreadsheet may have saved them with semicolons or tabs.
func findHeader(text string) (*csv.Reader, []string, error) {
	fewest := columns
	for _, separator := range ",;\t" {
		reader := csv.NewReader(strings.NewReader(text))
		reader.Comma, reader.FieldsPerRecord = separator, -1
		for row, err := reader.Read(); !errors.Is(err, io.EOF); row, err = reader.Read() {
			missing := slices.DeleteFunc(slices.Clone(columns), func(name string) bool { return slices.ContainsFunc(row, is(name)) })
			if len(missing) == 0 {
				return reader, row, nil
			}
			if len(missing) < len(fewest) {
				fewest = missing
			}
		}
	}
	return nil, nil, fmt.Errorf("the header lacks the columns %q: use the shop's export, separated by commas, semicolons or tabs", fewest)
}

// is returns a function that reports whether a cell holds a name.
func is(name string) func(string) bool {
	return func(cell string) bool { return strings.EqualFold(clean(cell), name) }
}

// clean removes stray white space, and the apostrophe with which Shopify marks digits as text.
func clean(cell string) string {
	return marked.ReplaceAllString(strings.Join(strings.Fields(cell), " "), "$1")
}

var marked = regexp.MustCompile(`^'([\d+])`)

// readOrders merges the rows of each order, in whatever sequence they are.
func readOrders(reader *csv.Reader, header []string) (orders []*order, _ error) {
	byName, nameAt := map[string]*order{}, slices.IndexFunc(header, is("Name"))
	for row, err := reader.Read(); !errors.Is(err, io.EOF); row, err = reader.Read() {
		if err != nil {
			return nil, err
		}
		line, _ := reader.FieldPos(0)
		if clean(strings.Join(row, "")) == "" || slices.Equal(row, header) {
			continue
		}
		if len(row) != len(header) {
			return nil, fmt.Errorf("line %d has %d cells, but the header has %d: correct the line, or export the file again", line, len(row), len(header))
		}
		name := clean(row[nameAt])
		o := byName[name]
		if o == nil || name == "" {
			o = &order{name: name, line: line, cells: map[string]string{}}
			orders, byName[name] = append(orders, o), o
		}
		o.merge(header, row)
	}
	return orders, nil
}

// rounded matches a long number that a spreadsheet has shortened, such as 1.77556E+10.
var rounded = regexp.MustCompile(`^\d([.,]\d+)?E\+\d+$`)

func (o *order) merge(header, row []string) {
	known := append(slices.Clone(columns), weightColumn)
	for i, title := range header {
		at, value := slices.IndexFunc(known, is(clean(title))), clean(row[i])
		if at < 0 || value == "" {
			continue
		}
		switch column := known[at]; {
		case rounded.MatchString(value):
			o.review("unreadable", fmt.Sprintf("A spreadsheet has rounded %s to %s. Export the file again.", column, value))
		case cmp.Or(o.cells[column], value) != value:
			o.review("unreadable", fmt.Sprintf("%s is both %q and %q. Keep one value.", column, o.cells[column], value))
		default:
			o.cells[column] = value
		}
	}
}

// date matches a date in the usual orders of its parts, but not a placeholder such as 0000-00-00.
var date = regexp.MustCompile(`^(20\d\d|0?[1-9]|[1-3]\d)[-./]\w+[-./]\d+`)

// interpret builds the order's request, and decides from the shop's statuses whether to send it.
func (o *order) interpret(defaults client.LabelRequest) {
	c, r := o.cells, &o.request
	*r = defaults
	r.OrderText, r.ParcelNo = o.name, 1
	r.ShipTo = client.Address{
		Name: c["Shipping Name"], Company: c["Shipping Company"], Street1: c["Shipping Address1"], Street2: c["Shipping Address2"],
		City: c["Shipping City"], State: c["Shipping Province"], PostalCode: c["Shipping Zip"], Country: c["Shipping Country"],
		Phone: c["Shipping Phone"], Email: c["Email"],
	}
	// A spreadsheet turns 02134 into 2134. If the short code was a typo instead, the check finds that it belongs to another state.
	if zip := r.ShipTo.PostalCode; r.ShipTo.Country == "US" && (len(zip) == 3 || len(zip) == 4) {
		r.ShipTo.PostalCode = strings.Repeat("0", 5-len(zip)) + zip
	}
	var badWeight error
	r.WeightG, badWeight = strconv.Atoi(cmp.Or(c[weightColumn], strconv.Itoa(defaults.WeightG)))
	payment, fulfilment := strings.ToLower(c["Financial Status"]), strings.ToLower(c["Fulfillment Status"])
	cancelled := c["Cancelled at"]
	switch {
	case o.name == "":
		o.review("unreadable", "The row has no order number in the column Name.")
	case cancelled != "" && !date.MatchString(cancelled):
		o.review("unreadable", fmt.Sprintf("Cancelled at is %q. It must be a date, or empty.", cancelled))
	case cancelled != "" && (fulfilment == "fulfilled" || fulfilment == "partial"):
		o.review("cancelled", "The parcel may have left, so its label was not voided.")
	case cancelled != "":
		o.cancelled = true
	case fulfilment == "fulfilled":
		o.done("skipped", "The shop has fulfilled the order.")
	case fulfilment != "unfulfilled" || !slices.Contains([]string{"paid", "authorized", "partially_refunded"}, payment):
		o.review("not_ready", fmt.Sprintf("Financial Status is %q, and Fulfillment Status is %q.", payment, fulfilment))
	case badWeight != nil:
		o.review("unreadable", fmt.Sprintf("%s is %q. Write whole grams, such as 1450.", weightColumn, c[weightColumn]))
	}
}

// notText matches where a spreadsheet would begin a formula or drop a leading zero. Some spreadsheets also split cells at semicolons.
var notText = regexp.MustCompile(`(^|[;\t\r\n])([ "]*[=+@-])|^(0)`)

// writeList writes orders as CSV. The byte order mark tells a spreadsheet that the file is UTF-8.
func writeList(path string, orders []*order) error {
	rows := [][]string{{"Line", "Order", "Recipient", "Problem", "Detail"}}
	for _, o := range orders {
		row := []string{strconv.Itoa(o.line), o.name, o.cells["Shipping Name"], o.result, o.detail}
		for i := range row {
			row[i] = notText.ReplaceAllString(row[i], "$1'$2$3")
		}
		rows = append(rows, row)
	}
	list := bytes.NewBufferString("\uFEFF")
	return errors.Join(csv.NewWriter(list).WriteAll(rows), os.WriteFile(path, list.Bytes(), 0o600))
}
