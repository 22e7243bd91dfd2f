package console

import (
	"cmp"
	"maps"
	"slices"
	"strconv"
	"strings"

	"waybill/carrier"
	"waybill/carrier/invoice"
	"waybill/carrier/sheet"
	"waybill/reconcile/ingest"
	"waybill/reconcile/neutral"
)

// columnForm shows a column map as a form, and reads it back.
type columnForm struct {
	ingest.Outline
	Map     neutral.Map
	entries []ingest.Entry
	// currencies has the currency of each entry that is a configured account, by name.
	currencies map[string]string
	// roles has the submitted role of each column, so that a refused form keeps choices that a map cannot hold.
	roles []string
}

func (c *Console) newColumnForm(outline ingest.Outline, entries []ingest.Entry) *columnForm {
	f := &columnForm{Outline: outline, entries: entries, currencies: make(map[string]string)}
	for _, e := range entries {
		f.currencies[e.Name] = c.Carriers.Limits(c.Carriers.Name(e.Name)).Currency
	}
	return f
}

// guess fills the form from the file, and from what all accounts have in common.
func (f *columnForm) guess() {
	f.Map = neutral.Guess(f.Columns)
	maps.DeleteFunc(f.Map.Amounts, func(_, kind string) bool { return !slices.Contains(furtherKinds, invoice.Kind(kind)) })
	f.Map.Dates, _ = f.dateOrder()
	f.Map.Decimals = f.column("amount").DecimalMark()
	if len(f.entries) == 1 {
		f.Map.Constants["carrier"] = f.entries[0].Name
	}
	if currencies := slices.Compact(slices.Sorted(maps.Values(f.currencies))); len(currencies) == 1 && f.lacksCurrency() {
		f.Map.Constants["currency"] = currencies[0]
	}
}

func (f *columnForm) lacksCurrency() bool {
	return f.Map.Columns["currency"]+f.Map.Constants["currency"] == ""
}

func (f *columnForm) column(role string) sheet.Column {
	if i := slices.IndexFunc(f.Columns, func(c sheet.Column) bool { return sameHeading(c.Heading, f.Map.Columns[role]) }); i >= 0 {
		return f.Columns[i]
	}
	return sheet.Column{}
}

func sameHeading(a, b string) bool { return sheet.NewHeader([]string{a}).Has(b) }

func (f *columnForm) dateOrder() (order string, ambiguous bool) {
	return sheet.Column{Values: slices.Concat(f.column("invoice_date").Values, f.column("ship_date").Values)}.DateOrder()
}

// roleOf returns what the map makes of a column.
func (f *columnForm) roleOf(heading string) string {
	for _, pair := range columnRoles {
		if role, _, _ := strings.Cut(pair, "="); sameHeading(heading, f.Map.Columns[role]) {
			return role
		}
	}
	for theirs, kind := range f.Map.Amounts {
		switch {
		case !sameHeading(heading, theirs):
		case f.Map.Signs[theirs] != "" && kind == string(invoice.Accessorial):
			return discount
		default:
			return furtherAmount + kind
		}
	}
	return ""
}

// columnRow is the menu for one of the file's columns.
type columnRow struct {
	Heading        string
	Examples       []string
	Roles, Amounts []option
}

// Rows returns a menu for each column.
func (f *columnForm) Rows() (rows []columnRow) {
	for i, c := range f.Columns {
		role := f.roleOf(c.Heading)
		if f.roles != nil {
			role = f.roles[i]
		}
		rows = append(rows, columnRow{
			c.Heading, c.Values[:min(len(c.Values), 3)], options(role, columnRoles...),
			options(role, append(kindPairs(furtherAmount, furtherKinds), discount+"=Discount, subtracted")...),
		})
	}
	return rows
}

// chargeRow is the menu for one value of the column with the type of charge.
type chargeRow struct {
	Value string
	Kinds []option
}

// Charges returns a menu for each type of charge in the file, and for those that only earlier files had.
func (f *columnForm) Charges() (rows []chargeRow) {
	for _, value := range f.chargeValues() {
		kind := cmp.Or(f.Map.Values["kind"][value], string(neutral.GuessKind(value)))
		rows = append(rows, chargeRow{value, options(kind, kindPairs("", invoice.Kinds())...)})
	}
	return rows
}

func (f *columnForm) chargeValues() []string {
	if c := f.column("kind"); !c.More {
		return slices.Compact(slices.Sorted(slices.Values(slices.AppendSeq(slices.Clone(c.Values), maps.Keys(f.Map.Values["kind"])))))
	}
	return nil
}

// Menus returns the options of the menus that apply to the whole file, by field.
func (f *columnForm) Menus() map[string][]option {
	var accounts []option
	for _, e := range f.entries {
		accounts = append(accounts, option{e.Name, e.Name, e.Name == f.Map.Constants["carrier"]})
	}
	return map[string][]option{
		"carrier": accounts, "kind": options(f.Map.Constants["kind"], kindPairs("", invoice.Kinds())...),
		"dates": dateOptions(f.Map.Dates), "decimals": decimalOptions(f.Map.Decimals),
		"signs": options(cmp.Or(f.Map.Signs["default"], f.Map.Signs[string(invoice.VoidCredit)]),
			"=Charges positive, refunds negative", "invert=Charges negative, refunds positive", "negative=Charges and refunds positive"),
	}
}

// read fills the map from the submitted form. Its error tells the user what to correct.
func (f *columnForm) read(r *request) error {
	f.Map = neutral.Map{
		Columns: map[string]string{}, Amounts: map[string]string{}, Constants: map[string]string{}, Signs: map[string]string{},
		Dates: r.field("dates"), Decimals: r.field("decimals"),
	}
	switch r.field("signs") {
	case "invert":
		f.Map.Signs["default"] = "invert"
	case "negative":
		f.Map.Signs[string(invoice.VoidCredit)], f.Map.Signs[string(invoice.ServiceCredit)] = "negative", "negative"
	}
	if err := cmp.Or(f.readColumns(r), f.readConstants(r), f.readCharges(r)); err != nil {
		return err
	}
	if _, ambiguous := f.dateOrder(); ambiguous && f.Map.Dates == "" {
		return invalid("The dates in this file can be read in two ways. Choose Day first or Month first under Dates.")
	}
	if f.Map.Validate() != nil {
		return errMalformed
	}
	return nil
}

func (f *columnForm) readColumns(r *request) (err error) {
	for i, c := range f.Columns {
		role := r.field("column" + strconv.Itoa(i))
		f.roles = append(f.roles, role)
		switch kind, further := strings.CutPrefix(role, furtherAmount); {
		case role == "":
		case slices.ContainsFunc(slices.Concat(f.Columns[:i], f.Columns[i+1:]), func(o sheet.Column) bool { return sameHeading(o.Heading, c.Heading) }):
			err = invalid("Two columns have the heading “%s”. Rename one in the file, and upload it again.", c.Heading)
		case role == discount:
			f.Map.Amounts[c.Heading], f.Map.Signs[c.Heading] = string(invoice.Accessorial), "negative"
		case further:
			f.Map.Amounts[c.Heading] = kind
		case f.Map.Columns[role] != "":
			err = invalid("The columns “%s” and “%s” have the same choice. Change one of them. To add up several amounts, "+
				"choose Amount for one and a further amount for the others.", f.Map.Columns[role], c.Heading)
		default:
			f.Map.Columns[role] = c.Heading
		}
	}
	if f.Map.Columns["invoice_no"] != "" && f.Map.Columns["transaction_id"] != "" {
		err = invalid("Choose either an invoice number or a transaction id. A transaction id is only for a prepaid account, which has no invoices.")
	}
	if kind := f.Map.Columns["kind"]; kind != "" && f.Map.Columns["description"] == "" {
		f.Map.Columns["description"] = kind
	}
	return err
}

// readConstants takes the values for which no column was chosen.
func (f *columnForm) readConstants(r *request) error {
	constants := f.Map.Constants
	for _, name := range []string{"carrier", "account", "currency", "kind", "invoice_no", "invoice_date"} {
		if value := carrier.Sanitise(r.field("every_" + name)); value != "" && f.Map.Columns[name] == "" {
			constants[name] = value
		}
	}
	if i := slices.IndexFunc(f.entries, func(e ingest.Entry) bool { return e.Name == constants["carrier"] }); i < 0 {
		delete(constants, "carrier")
	} else if numbers := slices.DeleteFunc(slices.Clone(f.entries[i].Accounts), func(n string) bool { return n == "" }); len(numbers) == 1 &&
		f.Map.Columns["account"]+constants["account"] == "" {
		constants["account"] = numbers[0]
	}
	var advice []string
	if currency := f.currencies[constants["carrier"]]; currency != "" && f.lacksCurrency() {
		constants["currency"] = currency
		advice = append(advice, "Check the suggested currency, "+currency+", which is the account's, and choose Preview again.")
	}
	for _, name := range f.Map.Missing() {
		if name != "account" || constants["carrier"] != "" {
			advice = append(advice, missingAdvice[name])
		}
	}
	if code := strings.ToUpper(constants["currency"]); code != "" && !carrier.IsCurrency(code) {
		advice = append(advice, "Enter the currency as a three-letter code, such as USD or EUR.")
	}
	if advice != nil {
		return invalid("%s", strings.Join(advice, " "))
	}
	return nil
}

// readCharges takes the kind of each type of charge. The form can list the types only once their column is chosen.
func (f *columnForm) readCharges(r *request) error {
	c := f.column("kind")
	if c.Undecoded {
		return invalid("The column “%s” cannot be decoded. Choose the file's Encoding in the preview, or convert the file to UTF-8.", c.Heading)
	}
	if c.More {
		return invalid("The column “%s” has more than %d different values, or very long ones, so it cannot be the type of charge.", c.Heading, sheet.MaxValues)
	}
	kinds, values, chosen := make(map[string]string), r.Form["charge"], r.Form["charge_kind"]
	if c.Heading != "" && r.field("charges_of") == c.Heading && len(values) == len(chosen) {
		for i, value := range values {
			kinds[strings.ReplaceAll(value, "\r\n", "\n")] = chosen[i] // Browsers submit a line break as CRLF.
		}
		f.Map.Values = map[string]map[string]string{"kind": kinds}
	}
	if slices.ContainsFunc(c.Values, func(value string) bool { return kinds[value] == "" }) {
		return invalid("Check how each value of “%s” is read, under Types of charge, and choose Preview again.", c.Heading)
	}
	return nil
}

// ChargesOf returns the heading of the column with the type of charge, or "".
func (f *columnForm) ChargesOf() string { return f.column("kind").Heading }
