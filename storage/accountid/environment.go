package accountid

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"

	"github.com/jackc/pgx/v5"

	"waybill/carrier/carrierkind"
	"waybill/carrier/connector"
)

// ErrCrossing means that the file gives a test account the id of a real one, or the reverse.
var ErrCrossing = errors.New("a test account and a real account cannot share an id")

// Crossing is an entry that has left a test environment or entered one, and is therefore another account.
type Crossing struct {
	Name string

	// FromID keeps the work that the entry has had so far.
	FromID, ToID string
	From, To     carrierkind.Environment
}

// environmentFor returns the environment of a current record that may be an earlier state of the account, or "" if nothing tells.
// Releases up to 0.8.0 recorded none, so it is then inferred from the record's hashes and its evidence.
func (r Record) environmentFor(a Account) carrierkind.Environment {
	switch {
	case r.Environment != "" || !r.Latest:
		return r.Environment
	case r.Kind == carrierkind.Simulator:
		return carrierkind.InSimulator
	case r.Settings == a.Settings && !a.MayCross:
		return a.Environment
	case a.Clues[r.Settings] != "":
		return a.Clues[r.Settings]
	case a.Clues[r.Fingerprint] != "" && r.Fingerprint != a.Fingerprint:
		return a.Clues[r.Fingerprint]
	}
	return r.evidence
}

// crosses reports whether the account must not continue the id, because only one of the two sells real labels.
func (h History) crosses(a Account, id string) bool {
	return h.latest(id).environmentFor(a).Crosses(a.Environment)
}

// planCrossings sets the plan's Crossings and Environments from its IDs.
func (h History) planCrossings(p *Plan, accounts []Account) {
	p.Environments = map[string]carrierkind.Environment{}
	for _, a := range accounts {
		id := p.IDs[a.Name]
		p.Environments[id] = cmp.Or(a.Environment, h.latest(id).environmentFor(a))
	}
	for _, r := range h {
		if _, inFile := p.Environments[r.ID]; inFile || !r.Latest {
			continue
		}
		p.Environments[r.ID] = r.environmentFor(Account{})
		i := slices.IndexFunc(accounts, func(a Account) bool {
			return (a.Name == r.Name || a.Fingerprint == r.Fingerprint) && h.crosses(a, r.ID)
		})
		if i >= 0 && (r.Configured || r.Environment == "") {
			a := accounts[i]
			p.Environments[r.ID] = r.environmentFor(a)
			p.Crossings = append(p.Crossings, Crossing{a.Name, r.ID, p.IDs[a.Name], p.Environments[r.ID], a.Environment})
		}
	}
}

// Apart returns the ids of the current and former accounts from which no order may move to the given one.
func (p Plan) Apart(id string) []string {
	return slices.DeleteFunc(slices.Sorted(maps.Keys(p.Environments)), func(other string) bool {
		return !p.Environments[id].Crosses(p.Environments[other])
	})
}

// Environment returns an account's recorded environment, or "".
func (h History) Environment(id string) carrierkind.Environment { return h.latest(id).Environment }

// RecordEnvironment records the environment of an account that was registered without one. It returns the recorded environment,
// which differs if another process has recorded one first.
func RecordEnvironment(ctx context.Context, db Querier, id string, e carrierkind.Environment) (carrierkind.Environment, error) {
	rows, _ := db.Query(ctx, `
		UPDATE account_names SET environment = coalesce(nullif(environment, ''), $2) WHERE carrier = $1 AND latest RETURNING environment`, id, e)
	recorded, err := pgx.CollectOneRow(rows, pgx.RowTo[carrierkind.Environment])
	if err != nil {
		return "", fmt.Errorf("recording the environment of account %s: %w", id, err)
	}
	return recorded, nil
}

// loadEvidence infers the environment of each current record that has none from the account's latest label, or else from its
// connector's stored declaration. A label that a person has entered says nothing.
//
// The label decides however old it is. If the account has crossed since, it gets a new id needlessly, but an order that waits
// visibly costs less than one that is bought by mistake.
func (h History) loadEvidence(ctx context.Context, db Querier) error {
	// A loose index scan: two probes for each of an account's callers.
	rows, _ := db.Query(ctx, `
		SELECT n.carrier, l.test_mode, d.declaration
		FROM account_names AS n LEFT JOIN connector_declarations AS d USING (fingerprint) LEFT JOIN LATERAL (
			WITH RECURSIVE callers (id) AS (
				SELECT min(caller_id COLLATE "POSIX") FROM labels WHERE carrier COLLATE "POSIX" = n.carrier
				UNION ALL
				SELECT (SELECT min(caller_id COLLATE "POSIX") FROM labels WHERE carrier COLLATE "POSIX" = n.carrier AND caller_id COLLATE "POSIX" > c.id)
				FROM callers AS c WHERE c.id IS NOT NULL
			)
			SELECT own.* FROM callers AS c, LATERAL (
				SELECT test_mode, bought_at FROM labels
				WHERE carrier COLLATE "POSIX" = n.carrier AND caller_id COLLATE "POSIX" = c.id AND learned_by <> 'person'
				ORDER BY bought_at DESC LIMIT 1
			) AS own
			ORDER BY bought_at DESC LIMIT 1
		) AS l ON true
		WHERE n.latest AND n.environment = ''`)
	var id string
	var testLabel *bool
	var declaration []byte
	evidence := map[string]carrierkind.Environment{}
	if _, err := pgx.ForEachRow(rows, []any{&id, &testLabel, &declaration}, func() error {
		switch d, err := connector.Parse(declaration); {
		case testLabel != nil && *testLabel:
			evidence[id] = carrierkind.InSandbox
		case testLabel != nil:
			evidence[id] = carrierkind.InProduction
		case err == nil:
			evidence[id] = d.Environment()
		}
		return nil
	}); err != nil {
		return fmt.Errorf("reading the latest labels of the carrier accounts: %w", err)
	}
	for i := range h {
		h[i].evidence = evidence[h[i].ID]
	}
	return nil
}
