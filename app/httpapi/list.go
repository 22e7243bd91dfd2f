package httpapi

import (
	"cmp"
	"context"
	"encoding/json/jsontext"
	"fmt"
	"maps"
	"net/http"
	"net/url"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"
	"unicode/utf8"
	"uuid"

	"waybill/app/apicore"
	"waybill/carrier"
	"waybill/internal/suggest"
	"waybill/order"
	"waybill/outbox/machine"
	"waybill/outbox/problem"
	"waybill/outbox/query"
	"waybill/outbox/strictjson"
)

const (
	defaultLimit = 100
	maxLimit     = 500

	// maxTrackingNo is more than any carrier's number has.
	maxTrackingNo = 100
)

// writePage responds with the items of a list under the given name, and with the next page's cursor if there is one.
func writePage[T any](w http.ResponseWriter, name string, items []T, next string) error {
	body := map[string]any{name: items}
	if next != "" {
		body["next_cursor"] = next
	}
	return writeJSON(w, http.StatusOK, body)
}

// listLabels is GET /v1/labels.
func (a *api) listLabels(w http.ResponseWriter, r *request) error {
	return a.labelPage(w, r, "labels", func(ctx context.Context, f query.LabelFilter, p query.Page) ([]query.Label, bool, error) {
		return a.outbox.Labels(ctx, r.caller.ID, f, p)
	})
}

func (a *api) labelPage(
	w http.ResponseWriter, r *request, what string,
	read func(context.Context, query.LabelFilter, query.Page) ([]query.Label, bool, error),
) error {
	q, err := readQuery(r.URL, what,
		"order_id", "shop", "status", "carrier", "tracking_no", "delivery_status", "created_from", "created_to", "changed_from", "sort", "state")
	if err != nil {
		return err
	}
	filter := query.LabelFilter{
		Order:      q.text("order_id", order.MaxName),
		Shop:       q.text("shop", order.MaxName),
		AnyShop:    true,
		Status:     q.oneOf("status", "the label's status", "active", "voiding", "voided", "discarded"),
		VoidState:  q.oneOf("state", "deprecated: use status. It is the label's void_state", "none", "requested", "voided", "refused", "in_doubt"),
		Carrier:    a.carriers.ID(q.text("carrier", order.MaxName)),
		TrackingNo: q.text("tracking_no", maxTrackingNo),
		From:       q.time("created_from"),
		To:         q.time("created_to"),

		DeliveryStatus: carrier.DeliveryStatus(q.oneOf("delivery_status", "the parcel's delivery status", deliveryStatuses...)),
		ChangedFrom:    q.time("changed_from"),
		NewestFirst:    q.oneOf("sort", "the label to start with", "oldest", "newest") == "newest",
	}
	page := q.page()
	if q.err != nil {
		return q.err
	}
	found, more, err := read(r.Context(), filter, page)
	if err != nil {
		return fmt.Errorf("listing %s: %w", what, err)
	}
	next := nextCursor(q, found, more, func(l query.Label) uuid.UUID { return cmp.Or(l.ChangeID, l.ID) })
	return writePage(w, "labels", bodies(found, func(l query.Label) jsontext.Value { return a.core.LabelBody(r.caller.ID, l) }), next)
}

var intentFilters = []string{"order_id", "shop", "state", "carrier", "created_from", "created_to", "callers"}

// intents is GET /v1/intents: the one that was ordered under a key, or a list.
func (a *api) intents(w http.ResponseWriter, r *request) error {
	given := r.URL.Query()
	listed := slices.ContainsFunc(intentFilters, given.Has) || given.Has("cursor") || given.Has("limit")
	if !listed || given.Has("idempotency_key") {
		return a.intentByKey(w, r)
	}
	own := func(ctx context.Context, f query.IntentFilter, p query.Page) ([]query.Intent, bool, error) {
		return a.outbox.Intents(ctx, r.caller.ID, f, p)
	}
	return a.listIntents(w, r, own, apicore.NewIntentBody)
}

// listIntents responds with a page of the intents that read finds, rendered by show.
func (a *api) listIntents(
	w http.ResponseWriter, r *request,
	read func(context.Context, query.IntentFilter, query.Page) ([]query.Intent, bool, error),
	show func(query.Intent) apicore.IntentBody,
) error {
	q, err := readQuery(r.URL, "intents", intentFilters...)
	if err != nil {
		return err
	}
	filter := query.IntentFilter{
		Order:   q.text("order_id", order.MaxName),
		Shop:    q.text("shop", order.MaxName),
		AnyShop: true,
		State:   machine.State(q.oneOf("state", "the intent's state", "pending", "in_doubt", "purchased", "rejected", "failed")),
		Carrier: a.carriers.ID(q.text("carrier", order.MaxName)),
		From:    q.time("created_from"),
		To:      q.time("created_to"),
	}
	page := q.page()
	if q.err != nil {
		return q.err
	}
	found, more, err := read(r.Context(), filter, page)
	if err != nil {
		return fmt.Errorf("listing intents: %w", err)
	}
	next := nextCursor(q, found, more, func(i query.Intent) uuid.UUID { return i.ID })
	return writePage(w, "intents", bodies(found, show), next)
}

// params reads the parameters of a list and keeps the first thing that is wrong with them.
type params struct {
	values url.Values
	list   listID
	err    error
}

// readParameters refuses parameters that are unknown, repeated or empty. Ignoring a misspelt filter would
// return too much.
func readParameters(u *url.URL, known ...string) (*params, error) {
	return readParametersWithEmpty(u, "", known...)
}

// readParametersWithEmpty is readParameters, except that one parameter may have an empty value.
func readParametersWithEmpty(u *url.URL, mayBeEmpty string, known ...string) (*params, error) {
	values, err := url.ParseQuery(u.RawQuery)
	if err != nil {
		return nil, problem.Refuse(problem.InvalidRequest, "The query string is not valid URL encoding.")
	}
	for _, name := range slices.Sorted(maps.Keys(values)) {
		given := values[name]
		switch {
		case !slices.Contains(known, name):
			return nil, problem.Refuse(problem.InvalidRequest, unknownParameter(name, known))
		case len(given) != 1 || given[0] == "" && name != mayBeEmpty:
			return nil, problem.Refuse(problem.InvalidRequest, fmt.Sprintf("Send the query parameter %s once, with a value.", name))
		}
	}
	return &params{values: values}, nil
}

// plainName matches what can be repeated as a parameter's name. It is too short for an API key.
var plainName = regexp.MustCompile(`^[\w.\[\]-]{1,24}$`)

func unknownParameter(name string, known []string) string {
	detail := "Unknown query parameter."
	if plainName.MatchString(name) {
		detail = fmt.Sprintf("Unknown query parameter %q.", name)
	}
	if nearest, ok := strictjson.NearestName(name, known); ok {
		detail += fmt.Sprintf(" Did you mean %q?", nearest)
	}
	return fmt.Sprintf("%s Supported: %s.", detail, cmp.Or(strings.Join(known, ", "), "none"))
}

// readQuery is readParameters for a paged list, which also takes cursor and limit.
func readQuery(u *url.URL, what string, filters ...string) (*params, error) {
	q, err := readParameters(u, slices.Concat(filters, []string{"cursor", "limit"})...)
	if err != nil {
		return nil, err
	}
	named := url.Values{"": {what}}
	for _, name := range filters {
		if q.values.Has(name) {
			named[name] = q.values[name]
		}
	}
	q.list = newListID(named.Encode())
	return q, nil
}

func (q *params) refuse(detail string) {
	if q.err == nil {
		q.err = problem.Refuse(problem.InvalidRequest, detail)
	}
}

// number reads a positive integer, spelled as such; most is the greatest.
func (q *params) number(name string, most int64) int64 {
	text := q.values.Get(name)
	if text == "" {
		return 0
	}
	n, err := strconv.ParseInt(text, 10, 64)
	switch {
	case err != nil || n < 1 || strconv.FormatInt(n, 10) != text:
		q.refuse(name + " must be a positive integer.")
	case n > most:
		q.refuse(fmt.Sprintf("%s must be from 1 to %d.", name, most))
	default:
		return n
	}
	return 0
}

// oneOf is a word out of a list, or nothing; what says in a refusal what the word is.
func (q *params) oneOf(name, what string, known ...string) string {
	text := strings.ToLower(q.values.Get(name))
	if text != "" && !slices.Contains(known, text) {
		q.refuse(fmt.Sprintf("%s is %s, one of: %s.%s", name, what, strings.Join(known, ", "), suggest.Hint(text, known)))
	}
	return text
}

func (q *params) text(name string, most int) string {
	text := q.values.Get(name)
	switch {
	case !utf8.ValidString(text) || strings.ContainsFunc(text, strictjson.Unprintable):
		q.refuse(name + " must be printable text in UTF-8.")
	case utf8.RuneCountInString(text) > most:
		q.refuse(fmt.Sprintf("%s must be at most %d characters.", name, most))
	}
	return text
}

// time reads a moment; the zero time, if none was given.
func (q *params) time(name string) time.Time {
	text := q.values.Get(name)
	if text == "" {
		return time.Time{}
	}
	t, err := time.Parse(time.RFC3339, text)
	if err != nil || t.Year() < 1970 {
		q.refuse(name + " must be a time as in RFC 3339, e.g. 2026-03-01T00:00:00Z.")
	}
	return t
}

func (q *params) limit() int { return cmp.Or(int(q.number("limit", maxLimit)), defaultLimit) }

func (q *params) page() query.Page {
	page := query.Page{Limit: q.limit()}
	if text := q.values.Get("cursor"); text != "" {
		c, ok := parseCursor(text)
		if q.err == nil && (!ok || c.list != q.list) {
			q.err = query.ErrNoSuchPlace
		}
		page.After = c.after
	}
	return page
}

// nextCursor returns the cursor after the last row of a page, or "" if there are no more rows.
func nextCursor[T any](q *params, rows []T, more bool, id func(T) uuid.UUID) string {
	if !more {
		return ""
	}
	return cursor{after: id(rows[len(rows)-1]), list: q.list}.String()
}
