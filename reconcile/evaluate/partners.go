package evaluate

import (
	"context"
	"fmt"
	"slices"

	"waybill/carrier/invoice"
	"waybill/reconcile"
	"waybill/reconcile/store"
)

// Accounts that share a billing account are partners. An evaluation reads the labels and invoices of all partners, but keeps
// only the results for its own. Each amount is therefore booked once, and stored invoices never move between accounts, which
// would change the ids of their findings and separate them from their payments.

// loadPartners finds the partners, and the tolerances that they have set for their own labels.
func (e *evaluation) loadPartners(ctx context.Context, s *Session) (err error) {
	if e.partners, err = store.New(e.conn).Partners(ctx, e.Carrier); err != nil {
		return err
	}
	e.tolerances = make(map[string]map[invoice.Kind]reconcile.Tolerance)
	for _, name := range e.partners.Names {
		rules, configured := e.AllRules[name]
		if !configured {
			saved, _, err := s.savedSettings(ctx, name)
			if err != nil {
				return err
			}
			rules = saved.Rules
		}
		if name != e.Carrier && len(rules.Tolerances) > 0 {
			if e.tolerances[name], err = rules.tolerances(); err != nil {
				return err
			}
		}
	}
	return nil
}

// listOwn selects the account's own invoices, and names the partners that have the others.
func (e *evaluation) listOwn() {
	for _, v := range e.resolved.Versions {
		if v.Carrier == e.Carrier {
			e.own = append(e.own, v)
		} else if !slices.Contains(e.SharedWith, v.Carrier) {
			e.SharedWith = append(e.SharedWith, v.Carrier)
		}
	}
}

// rulesFor returns the rules for a group. Tolerances that the account of its label has set take precedence.
func (e *evaluation) rulesFor(g reconcile.Group) reconcile.Rules {
	rules := e.rules
	if len(g.Labels) > 0 && e.tolerances[g.Labels[0].Carrier] != nil {
		rules.Tolerances = e.tolerances[g.Labels[0].Carrier]
	}
	return rules
}

// filedTwiceQuery lists the copies of invoices that are stored under several partners, with the partner under which each
// counts. That is the one with a payment, or else with a dispute, or else the first.
const filedTwiceQuery = `
	WITH filed AS (
		SELECT carrier, reconcile_key(account) AS account, reconcile_key(invoice_no) AS invoice_no, currency,
			array_agg(invoice_id) AS ids, min(invoice_id) AS first_id,
			count(*) OVER (PARTITION BY reconcile_key(account), reconcile_key(invoice_no), currency) AS times
		FROM invoices WHERE carrier = ANY (@billers) AND origin = ''
		GROUP BY 1, 2, 3, 4 HAVING bool_or(invoice_id = ANY (@copies))
	), used AS (
		SELECT *,
			(SELECT sum(cents) <> 0 FROM invoice_payments p WHERE (p.carrier, reconcile_key(p.invoice_no)) = (i.carrier, i.invoice_no)) IS TRUE AS paid,
			EXISTS (
				SELECT FROM findings f
				WHERE (f.carrier, reconcile_key(f.invoice_no)) = (i.carrier, i.invoice_no) AND hold_cents > 0 AND coalesce(disputed_on, written_off_on) IS NOT NULL
			) AS disputed
		FROM filed i WHERE times > 1
	)
	SELECT unnest(ids), first_value(carrier) OVER (PARTITION BY account, invoice_no, currency ORDER BY NOT paid, NOT disputed, first_id), paid OR disputed
	FROM used`

// joinCopies makes an invoice that is stored under several partners count under one of them.
func (e *evaluation) joinCopies(ctx context.Context) (findings []reconcile.Finding, err error) {
	if len(e.partners.Billers) == 1 {
		return nil, nil
	}
	var ids []int64
	for _, c := range e.copies {
		ids = append(ids, c.ID)
	}
	args := e.args()
	args["copies"] = ids
	var id int64
	var holder string
	var used bool
	err = e.eachWith(ctx, filedTwiceQuery, args, []any{&id, &holder, &used}, func() {
		at, found := slices.BinarySearch(ids, id)
		if !found || e.copies[at].Carrier == holder {
			return
		}
		c := e.copies[at]
		other := c.Carrier
		// A copy's digests include its account. Another reader makes the resolver compare the rows instead.
		c.Carrier, c.Reader = holder, c.Reader+" "+other
		if f := reconcile.AboutFiledTwice(&c.Invoice, other); used && c.Date <= e.AsOf {
			findings = append(findings, f)
		}
	})
	if err != nil {
		return nil, fmt.Errorf("looking for invoices that are stored twice: %w", err)
	}
	return slices.Compact(findings), nil
}
