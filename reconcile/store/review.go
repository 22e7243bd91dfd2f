package store

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/jackc/pgx/v5"

	"waybill/reconcile"
	"waybill/reconcile/report"
	"waybill/storage/audit"
)

// Review is the findings that match a filter, by group. It leaves out informational findings, which need no decision.
// The API and the nightly summary publish its JSON form.
type Review struct {
	Tally
	// Groups are ordered by account. Those that withhold whole invoices come first, and then the largest.
	Groups []GroupTally `json:"groups"`
}

// GroupTally is the findings of one account in one review group.
type GroupTally struct {
	Carrier string                `json:"carrier"`
	Group   reconcile.ReviewGroup `json:"group"`
	Title   string                `json:"title"`
	Advice  string                `json:"advice"`
	Tally
	// Causes are largest first.
	Causes []CauseTally `json:"causes"`
}

// CauseTally is the findings of a group that have one cause.
type CauseTally struct {
	Cause reconcile.Cause `json:"cause"`
	Title string          `json:"title"`
	Tally
}

// Tally counts and sums findings.
type Tally struct {
	Findings int64 `json:"findings"`
	// Cents is the amount in question by currency, with tax. Credits and unbilled labels count as positive amounts, so
	// that they cannot hide a charge.
	Cents map[string]int64 `json:"cents"`
	// WholeInvoices counts the findings that question a whole invoice. Cents does not include them.
	WholeInvoices int64 `json:"whole_invoices"`
	// Digest identifies the findings and their amounts, for [Store.DecideAll].
	Digest string `json:"digest"`
	// Deadline is the earliest dispute deadline, or is empty.
	Deadline string `json:"earliest_deadline,omitzero"`
	// WriteOffs counts the findings that can be written off.
	WriteOffs int64 `json:"-"`

	hash int64
}

// findingsHash combines rows by XOR, so that the hash of a group follows from those of its causes.
const findingsHash = `bit_xor(hashtextextended(concat_ws(' ', finding_id, currency, billed_cents, difference_cents, hold_cents), 0))`

func (t *Tally) add(part Tally, cents int64, currency string) {
	t.Findings += part.Findings
	t.WholeInvoices += part.WholeInvoices
	t.WriteOffs += part.WriteOffs
	t.Deadline = cmp.Or(min(t.Deadline, part.Deadline), t.Deadline, part.Deadline)
	t.hash ^= part.hash
	t.Digest = fmt.Sprintf("%x", uint64(t.hash)) //nolint:gosec // G115: like to_hex, this prints the bits.
	if t.Cents == nil {
		t.Cents = make(map[string]int64)
	}
	if cents != 0 {
		t.Cents[currency] += cents
	}
}

// Summary returns a text such as "3 findings, 36.00 USD".
func (t *Tally) Summary() string {
	parts := []string{audit.Count(t.Findings, "finding")}
	for _, currency := range slices.Sorted(maps.Keys(t.Cents)) {
		parts = append(parts, amount(t.Cents[currency], currency))
	}
	if t.WholeInvoices > 0 {
		parts = append(parts, fmt.Sprint(t.WholeInvoices, " about a whole invoice"))
	}
	return strings.Join(parts, ", ")
}

// Review sums the findings that match. It ignores the filter's order and page.
func (s *Store) Review(ctx context.Context, f FindingFilter) (r Review, err error) {
	args, err := f.args()
	if err != nil {
		return r, err
	}
	args["hold_all"] = int64(reconcile.HoldAll)
	rows, _ := s.queryByIndex(ctx, `
		SELECT * FROM (
			SELECT carrier, `+findingGroup+` AS name, `+findingCause+` AS cause, currency, count(*),
				sum(CASE hold_cents WHEN @hold_all THEN 0 WHEN 0 THEN abs(difference_cents + tax_cents) ELSE hold_cents END)::bigint AS cents,
				count(*) FILTER (WHERE hold_cents = @hold_all) AS whole,
				count(*) FILTER (WHERE kind = 'never_billed' OR hold_cents NOT IN (0, @hold_all)),
				coalesce(to_char(min(dispute_by), 'YYYY-MM-DD'), ''), `+findingsHash+`
			FROM findings WHERE severity <> 'info' AND `+findingMatches+`
			GROUP BY 1, 2, 3, 4
		) AS causes
		WINDOW grouped AS (PARTITION BY carrier, name)
		ORDER BY carrier, sum(whole) OVER grouped DESC, sum(cents) OVER grouped DESC, name,
			sum(cents) OVER (PARTITION BY carrier, name, cause) DESC, cause, currency`, args)
	var row GroupTally
	var cause reconcile.Cause
	var currency string
	var cents int64
	columns := []any{&row.Carrier, &row.Group, &cause, &currency, &row.Findings, &cents, &row.WholeInvoices, &row.WriteOffs, &row.Deadline, &row.hash}
	_, err = pgx.ForEachRow(rows, columns, func() error {
		if n := len(r.Groups); n == 0 || r.Groups[n-1].Carrier != row.Carrier || r.Groups[n-1].Group != row.Group {
			r.Groups = append(r.Groups, GroupTally{
				Carrier: row.Carrier, Group: row.Group, Title: report.GroupTitle(row.Group), Advice: report.GroupAdvice(row.Group),
			})
		}
		g := &r.Groups[len(r.Groups)-1]
		if n := len(g.Causes); n == 0 || g.Causes[n-1].Cause != cause {
			g.Causes = append(g.Causes, CauseTally{Cause: cause, Title: report.CauseTitle(cause)})
		}
		for _, t := range []*Tally{&r.Tally, &g.Tally, &g.Causes[len(g.Causes)-1].Tally} {
			t.add(row.Tally, cents, currency)
		}
		return nil
	})
	return r, err
}

// GroupDecision applies one action to all findings of a [Review].
type GroupDecision struct {
	Filter FindingFilter
	// Digest is that of the review which the person saw.
	Digest     string
	Action     Action
	Actor, Why string
}

// Decidable reports whether the filter selects a state in which findings can be decided together. It must be a single
// state, so that another person's decision changes the digest.
func (f FindingFilter) Decidable() bool {
	return !slices.Contains([]string{"all", "credited", "cleared"}, f.State)
}

// DecideAll decides the findings that match, if they still have the digest, and returns how many changed. Repeating a
// decision changes nothing, even if other findings match by then.
func (s *Store) DecideAll(ctx context.Context, d GroupDecision) (changed int, err error) {
	actor, why, signatureErr := signature(d.Actor, d.Why)
	args, err := d.Filter.args()
	switch err := cmp.Or(signatureErr, err, checkText(d.Digest)); {
	case err != nil:
		return 0, err
	case !d.Action.setsStateOnly():
		return 0, fmt.Errorf("%w: the action for a group must be ack, dispute, write_off or reopen", ErrInvalid)
	case !d.Filter.Decidable():
		return 0, fmt.Errorf("%w: the state of a group must be waiting, disputed or acknowledged", ErrInvalid)
	}
	decision := Decision{Action: d.Action, Actor: actor, Why: why}
	args["digest"], args["actor"], args["action"], args["why"] = d.Digest, actor, d.Action, why
	if d.Action == WriteOff {
		args["why"] = WriteOffPrefix + why
	}
	err = pgx.BeginFunc(ctx, s.db, func(tx pgx.Tx) error {
		var seen, repeat bool
		err := tx.QueryRow(ctx, `
			SELECT array_agg(finding_id), (to_hex(`+findingsHash+`) = @digest) IS TRUE
			FROM (SELECT * FROM findings WHERE severity <> 'info' AND `+findingMatches+` ORDER BY finding_id FOR UPDATE) AS locked`,
			args).Scan(&decision.IDs, &seen)
		if err != nil {
			return err
		}
		if seen {
			changed, err = New(tx).Decide(ctx, decision)
			return err
		}
		// The history entries of one decision have the same time.
		args["states"] = []string{string(d.Action.State())}
		err = tx.QueryRow(ctx, `
			SELECT EXISTS (
				SELECT FROM findings JOIN finding_changes c USING (finding_id, state)
				WHERE c.actor = @actor AND coalesce(c.action, @action) = @action AND `+shownWhy+` = @why AND `+findingMatches+`
				GROUP BY changed_at HAVING to_hex(`+findingsHash+`) = @digest)`, args).Scan(&repeat)
		if err != nil || repeat {
			return err
		}
		return conflict("the findings or their amounts are not those that were shown, so review them and decide again")
	})
	return changed, err
}
