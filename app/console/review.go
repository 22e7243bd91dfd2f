package console

import (
	"cmp"
	"io"
	"net/url"

	"waybill/reconcile"
	"waybill/reconcile/store"
)

// review is the input of the "groups" template.
type review struct {
	store.Review
	// query is the filter, as the Findings page takes it.
	query url.Values
}

// review has no groups for a state in which findings cannot be decided together.
func (c *Console) review(r *request, query url.Values) (v review, err error) {
	v.query = query
	if filter := findingFilter(query); filter.Decidable() {
		v.Review, err = c.Books.Review(r.Context(), filter)
	}
	return v, err
}

// State returns the state of the findings, or "" if they need review.
func (v review) State() string {
	if state := v.query.Get("state"); reconcile.State(state).Decided() {
		return state
	}
	return ""
}

// Filter returns the review's filter, narrowed by the arguments that are not empty.
func (v review) Filter(account string, group reconcile.ReviewGroup, cause reconcile.Cause) url.Values {
	narrowed, query := map[string]string{"carrier": account, "group": string(group), "cause": string(cause)}, make(url.Values)
	for _, name := range []string{"carrier", "account", "invoice", "currency", "tracking", "kind", "group", "cause", "state"} {
		if value := cmp.Or(narrowed[name], v.query.Get(name)); value != "" {
			query.Set(name, value)
		}
	}
	return query
}

func (c *Console) decideGroups(r *request) (string, error) {
	changed, err := c.Books.DecideAll(r.Context(), store.GroupDecision{
		Filter: findingFilter(r.Form), Digest: r.field("seen"), Action: store.Action(r.field("action")), Actor: r.user.Actor, Why: r.field("why"),
	})
	return "Updated " + count(changed, "finding") + ".", err
}

func (c *Console) exportParcels(r *request) error {
	f, _, err := c.Books.View().Finding(r.Context(), r.PathValue("id"))
	if err != nil {
		return err
	}
	return r.download("parcels-"+f.ID+".csv", func(w io.Writer) error { return c.Books.WriteParcels(r.Context(), w, f) })
}
