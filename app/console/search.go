package console

import (
	"cmp"
	"crypto/aes"
	"crypto/cipher"
	"crypto/sha256"
	"encoding/base64"
	"errors"
	"net/http"
	"net/url"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"
	"unicode/utf8"

	"waybill/order/records"
	"waybill/reconcile"
)

// maxSearch leaves room for the text of a 2D barcode.
const maxSearch = 1000

var errReversedDays = invalid("The first day is after the last day.")

var findingID = regexp.MustCompile(`^F-[0-9a-f]{20}$`)

// filterFields are the parameters of the order list, apart from its text. With "list", a search never
// leads straight to its only result.
var filterFields = []string{"view", "carrier", "shop", "from", "to", "list"}

// searchCipher encrypts search text with a key that belongs to the session. The text may be a person's name,
// which must not reach the browser's history or a proxy's log, and which the server then need not store.
func (r *request) searchCipher() cipher.AEAD {
	key := sha256.Sum256([]byte(derive("search", r.token)))
	block, _ := aes.NewCipher(key[:]) // The key has a valid size, and the block is AES.
	aead, _ := cipher.NewGCMWithRandomNonce(block)
	return aead
}

// submitSearch turns a form into a link, in which the parameter s is the encrypted text.
func (c *Console) submitSearch(r *request) error {
	query, text := r.filterQuery(), r.field("q")
	query.Del("q")
	if err := checkSearch(text); err != nil {
		return err
	}
	if text != "" {
		sealed := r.searchCipher().Seal(nil, nil, []byte(text), nil) //nolint:gosec // G407: the cipher generates the nonce.
		query.Set("s", base64.RawURLEncoding.EncodeToString(sealed))
	}
	return r.redirect(root + "/orders?" + query.Encode())
}

func checkSearch(text string) error {
	if utf8.RuneCountInString(text) > maxSearch {
		return invalid("Search for at most %d characters.", maxSearch)
	}
	return nil
}

// filterQuery returns the parameters that select the request's orders.
func (r *request) filterQuery() url.Values {
	query := url.Values{}
	for _, name := range append([]string{"q", "s"}, filterFields...) {
		if value := r.field(name); value != "" {
			query.Set(name, value)
		}
	}
	return query
}

// orderFilter reads the list's parameters. The plain parameter q, for links from other systems, finds no recipients.
func (c *Console) orderFilter(r *request) (f records.Filter, err error) {
	f = records.Filter{View: records.View(r.field("view")), Account: r.field("carrier"), Text: r.field("q"), Partial: true, Customers: r.role.has(support)}
	if f.Shop, err = c.Records.Shop(r.Context(), r.field("shop")); err != nil {
		return f, err
	}
	if r.field("s") != "" {
		sealed, decodeErr := base64.RawURLEncoding.DecodeString(r.field("s"))
		text, err := r.searchCipher().Open(nil, nil, sealed, nil)
		if cmp.Or(decodeErr, err) != nil {
			return f, fail(http.StatusGone, "This search belongs to another session. Search again.")
		}
		f.Text, f.SearchPersonal = string(text), r.role.has(support)
	}
	from, fromErr := r.date("from")
	to, toErr := r.date("to")
	if err := cmp.Or(fromErr, toErr, checkSearch(f.Text)); err != nil {
		return f, err
	}
	if from != 0 {
		f.From = from.Start(r.now.Location())
	}
	if to != 0 {
		f.To = (to + 1).Start(r.now.Location())
	}
	if to != 0 && from > to {
		return f, errReversedDays
	}
	return f, nil
}

// extras is what a search found besides its page of orders.
type extras struct {
	// Exact lists the parcels that the text identifies, if the page has others too.
	Exact    []records.Parcel
	Invoices []reconcile.InvoiceKey
	// MissingSince is set while the search index lacks orders.
	MissingSince *time.Time
}

func (c *Console) listOrders(r *request) error {
	f, err := c.orderFilter(r)
	if errors.Is(err, errReversedDays) && r.report(err) {
		return c.renderOrders(r, f, records.Page[records.Parcel]{}, extras{})
	}
	if err != nil {
		return err
	}
	var m extras
	if records.Searchable(f.Text) {
		if m.MissingSince, err = c.Records.RefreshIndex(r.Context()); err != nil {
			return err
		}
	}
	page, err := c.Records.Parcels(r.Context(), f, r.field("cursor"))
	if err != nil {
		return err
	}
	if f.Text != "" && r.field("cursor") == "" {
		f.Partial = false
		exact, exactErr := c.Records.Parcels(r.Context(), f, "")
		if r.role.has(viewer) {
			m.Invoices, err = c.Records.Invoices(r.Context(), f.Text)
		}
		if err := cmp.Or(exactErr, err); err != nil {
			return err
		}
		if target, err := c.onlyResult(r, f.Text, page.Items, exact.Items, m); err != nil {
			return err
		} else if target != "" {
			return r.redirect(target)
		}
		if len(exact.Items) < len(page.Items) {
			m.Exact = exact.Items
		}
	}
	return c.renderOrders(r, f, page, m)
}

func (c *Console) renderOrders(r *request, f records.Filter, page records.Page[records.Parcel], m extras) error {
	filters := r.filterQuery()
	for _, name := range []string{"q", "s", "list"} {
		filters.Del(name)
	}
	return c.render(r, "orders", "Orders", data{
		"Page": page, "Search": f.Text, "Matches": m, "Query": r.filterQuery(), "TooShort": f.Text != "" && !records.Searchable(f.Text),
		"Views": options(string(f.View), orderViews...), "Accounts": c.accountOptions(f.Account), "NoLabelDays": records.NoLabelDays,
		"Filtered": len(filters) > 0, "SearchedRecipients": f.SearchPersonal,
	})
}

// onlyResult returns the page that a search without filters clearly asks for, or "". Only an exact identifier opens an order,
// because a single partial match may be another customer's parcel.
func (c *Console) onlyResult(r *request, text string, found, exact []records.Parcel, m extras) (string, error) {
	switch results := len(found) + len(m.Invoices); {
	case slices.ContainsFunc(filterFields, func(name string) bool { return r.field(name) != "" }):
	case len(exact) == 1:
		query := url.Values{}
		if results > 1 { // The order's page links to the other results.
			query = r.filterQuery()
		}
		piece, err := c.Records.PieceNo(r.Context(), exact[0].ID, text)
		if piece > 0 {
			query.Set("piece", strconv.Itoa(piece))
		}
		return strings.TrimSuffix(root+"/orders/"+exact[0].ID.String()+"?"+query.Encode(), "?"), err
	case results == 1 && len(found) == 0:
		return invoiceLink(m.Invoices[0]), nil
	case results == 0 && r.role.has(viewer) && findingID.MatchString(text):
		return root + "/findings/" + text, nil
	}
	return "", nil
}
