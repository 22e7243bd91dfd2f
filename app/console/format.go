package console

import (
	"cmp"
	"fmt"
	"html/template"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"
	"unicode/utf8"

	"waybill/carrier"
	"waybill/carrier/invoice"
	"waybill/order/records"
	"waybill/reconcile"
	"waybill/reconcile/books"
	"waybill/reconcile/books/ledger"
	"waybill/reconcile/report"
	"waybill/reconcile/store"
	"waybill/storage/audit"
)

func (c *Console) templateFuncs() template.FuncMap {
	return template.FuncMap{
		"money": money, "number": number, "count": count, "words": words, "capitalize": capitalize, "findingOrder": findingOrder,
		"withheld": withheld, "omission": report.Omission, "invoiceLink": invoiceLink, "invoiceStatus": invoiceStatus, "monthName": monthName,
		"withParam": withParam, "options": options, "findingTitle": report.Title, "advice": report.Advice,
		"groupAdvice": report.GroupAdvice, "findingItem": findingItem, "printedLineNo": reconcile.PrintedLineNo, "rejection": rejection,
		"maxNote": func() int { return books.MaxWhy }, "maxReason": func() int { return audit.MaxReason },
		"optionsOf": func(selected string, pairs []string) []option { return options(selected, pairs...) },
		"amount":    func(m carrier.Money) string { return money(m.Cents, m.Currency) },
		"age":       func(t time.Time) string { return duration(max(c.Now().Sub(t).Round(time.Second).Seconds(), 1)) },
		"dated":     func(today invoice.Date, item any) dated { return dated{today, item} },
		"leftOff":   func(code string) string { return capitalize(cmp.Or(leftOffReasons[code], words(code))) },
		"status":    statusName, "statusNote": statusNote, "measures": measures, "weight": weight,
		"caution":   func(code string) string { return cautions[code] },
		"backward":  slices.Backward[[]records.Parcel],
		"inc":       func(i int) int { return i + 1 },
		"overdue":   books.IsOverdue,
		"fieldName": fieldName,
		"omitted":   omitted,
		"tryResult": tryResult, "endpointName": endpointName,
		"service":  func(account, code string) string { return c.Carriers.ServiceName(account, code) },
		"copyable": func(name string, value any) copyable { return copyable{name, fmt.Sprint(value)} },
		"link":     func(path string, query url.Values) string { return root + path + "?" + query.Encode() },
		"delivery": delivery,
		"tone":     func(state any) string { return tones[fmt.Sprint(state)] },
		"event":    func(code string) string { return cmp.Or(eventTitles[code], words(code)) },
		"reason":   func(code string) string { return cmp.Or(reasons[code], words(code)) },
		"wait":     func(code string) string { return cmp.Or(waits[code], words(code)+".") },
		"cause":    report.CauseTitle,
		"ledger":   func(a ledger.Account) string { return cmp.Or(ledgerAccounts[a], words(a)) },
		"span":     func(d time.Duration) string { return duration(max(d.Round(time.Second).Seconds(), 1)) },
	}
}

// money formats minor units exactly. Without a currency there is no amount.
func money(cents int64, currency string) string {
	if currency == "" {
		return "–"
	}
	return number(carrier.Money{Cents: cents, Currency: currency}.Decimal()) + "\u00a0" + currency
}

// number adds thousands separators to an integer or a decimal string.
func number(n any) string {
	text := fmt.Sprint(n)
	whole, _, _ := strings.Cut(text, ".")
	for i := len(whole) - 3; i > 0 && text[i-1] != '-'; i -= 3 {
		text = text[:i] + "," + text[i:]
	}
	return text
}

func count(n any, noun string) string {
	if number(n) != "1" {
		noun += "s"
	}
	return number(n) + " " + noun
}

func duration(seconds float64) string {
	switch {
	case seconds == 0:
		return "–"
	case seconds < 1:
		return fmt.Sprintf("%.0f ms", seconds*1000)
	case seconds < 90:
		return fmt.Sprintf("%.2g s", seconds)
	case seconds < 90*60:
		return fmt.Sprintf("%.0f min", seconds/60)
	case seconds < 48*3600:
		return fmt.Sprintf("%.0f h", seconds/3600)
	}
	return fmt.Sprintf("%.0f days", seconds/86400)
}

var separators = strings.NewReplacer("_", " ", ".", " ")

// words turns a code such as out_of_funds into "Out of funds".
func words(code any) string { return capitalize(separators.Replace(fmt.Sprint(code))) }

// fieldName turns the JSON pointer of an order's field into words. It numbers items from 1.
func fieldName(pointer string) string {
	parts := strings.Fields(fieldNames.Replace(pointer))
	for i, part := range parts {
		if n, err := strconv.Atoi(part); err == nil {
			parts[i] = strconv.Itoa(n + 1)
		}
	}
	return words(strings.Join(parts, " "))
}

func capitalize(text string) string {
	_, size := utf8.DecodeRuneInString(text)
	return strings.ToUpper(text[:size]) + text[size:]
}

func findingOrder(f reconcile.Finding) string {
	if f.OrderID != 0 {
		return strconv.FormatInt(f.OrderID, 10)
	}
	return f.OrderText
}

// rejection says why a row could not be read. It names the column, unless the advice begins with that.
func rejection(r invoice.Rejection) string {
	if strings.HasPrefix(r.Advice, r.Column) {
		return r.Advice
	}
	return r.Column + ": " + r.Advice
}

// invoiceStatus is the state of an invoice's badge. Exports and the API keep the released name "held".
func invoiceStatus(i store.Invoice) string {
	if status := books.InvoiceStatus(i); status != "held" {
		return status
	}
	return "withheld"
}

// withheld formats what a finding withholds from its invoice.
func withheld(f reconcile.Finding) string {
	if f.Held() == reconcile.HoldAll {
		return "Whole invoice"
	}
	return money(f.Held(), f.Billed.Currency)
}

// invoiceLink leads to an invoice's page. Without a currency the invoice has no id, so it leads to a search.
func invoiceLink(k reconcile.InvoiceKey) string {
	if k.Currency == "" {
		return root + "/invoices?" + url.Values{"carrier": {k.Carrier}, "invoice": {k.InvoiceNo}}.Encode()
	}
	return root + "/invoices/" + k.ID()
}

func monthName(m books.Month) string { return m.FirstDay().Start(time.UTC).Format("January 2006") }
