package api

import (
	"fmt"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"waybill/test/testfile"
)

// TestInterfacesAgree gives each interface its own installation, and applies the same operations to all of them.
// An installation whose interface lacks an operation uses another for that step.
func TestInterfacesAgree(t *testing.T) {
	t.Parallel()
	for name, scenario := range map[string]struct {
		operations []operation
		boughtAt   string
		interfaces []string
	}{
		"Finance": {financeOperations, "2015-03-02", []string{"command", "api", "console"}},
		"Orders":  {orderOperations, "now", []string{"command", "api", "console", "grpc"}},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			var sites []*site
			for range scenario.interfaces {
				sites = append(sites, newSite(t).withOrders(scenario.boughtAt))
			}
			before := sites[0].query(storedState)
			for _, o := range scenario.operations {
				var after []string
				for i, s := range sites {
					where := o.name + ", through the " + scenario.interfaces[i]
					ok, told := s.apply(o, scenario.interfaces[i])
					require.Equal(t, !o.refused, ok, "%s: %s", where, told)
					require.Regexp(t, s.expand(o.says), told, where)
					if o.never != "" {
						require.NotRegexp(t, o.never, told, where)
					}
					after = append(after, s.query(storedState))
					require.Equal(t, after[0], after[i], where)
				}
				if stores := sites[0].expand(o.stores); stores != "" {
					require.Greater(t, strings.Count(after[0], stores), strings.Count(before, stores), "%s: %s", o.name, after[0])
				} else if o.refused {
					require.Equal(t, before, after[0], o.name)
				}
				before = after[0]
			}
		})
	}
}

func TestRepeatedSettlementKeepsItsWarnings(t *testing.T) {
	t.Parallel()
	s := newSite(t).withOrders("now")
	request := s.expand(settleBought(operation{}, "A-1", "T3").api)
	_, first := s.api(request)
	_, repeat := s.api(request)
	require.Contains(t, repeat, "Idempotent-Replayed")
	require.Contains(t, repeat, s.find(`(\{.*`+oddPrice+`.*\})`, first))
}

// storedState leaves out actors, ids and times, and the reasons that the API does not ask for.
const storedState = `
	SELECT concat_ws(' ', 'order', order_id, state) FROM label_intents
	UNION ALL SELECT concat_ws(' ', 'label', tracking_no, cost_cents, void_state, service) FROM labels
	UNION ALL SELECT concat_ws(' ', 'finding', kind, tracking_no, state, 'holds', hold_cents) FROM findings
	UNION ALL SELECT concat_ws(' ', 'history', state, why) FROM finding_changes
	UNION ALL SELECT concat_ws(' ', 'file', name, carrier) FROM invoice_files
	UNION ALL SELECT concat_ws(' ', 'allocation', cents, why) FROM allocations
	UNION ALL SELECT concat_ws(' ', 'payment', cents, reference, why) FROM invoice_payments
	UNION ALL SELECT concat_ws(' ', 'entry', type, debit, credit, cents) FROM month_entries
	UNION ALL SELECT concat_ws(' ', 'paused', carrier, pause_reason) FROM carrier_accounts WHERE paused_by IS NOT NULL
	UNION ALL SELECT concat_ws(' ', 'key', caller_id, scopes, revoked_at IS NULL) FROM api_keys
	UNION ALL SELECT concat_ws(' ', 'endpoint', url, types, disabled_at IS NULL) FROM webhook_endpoints
	UNION ALL SELECT concat_ws(' ', action, CASE WHEN action !~ '^intent|cancel$' THEN regexp_replace(reason, '[FC]-\w+', '', 'g') END) FROM audit_log
	ORDER BY 1`

// withOrders buys orders 1 and 2 for 6.00, and leaves 3 and 4 in doubt and 5 pending.
func (s *site) withOrders(boughtAt string) *site {
	for order := 1; order <= 4; order++ {
		if id := s.inDoubt(s.t, order); order <= 2 {
			ok, told := s.api(strings.NewReplacer("<order3>", id, "60000", "600").Replace(settleBought(operation{}, "A-1", fmt.Sprint("T", order)).api))
			require.True(s.t, ok, told)
		}
	}
	s.post(s.t, 5)
	_, err := s.pool.Exec(s.t.Context(), `
		SET LOCAL session_replication_role = replica; -- A label is otherwise immutable.
		UPDATE labels SET learned_by = 'call', bought_at = '`+boughtAt+`';
		UPDATE label_intents SET called_account = 'A-1' WHERE calls > 0;
		INSERT INTO carrier_accounts (carrier) VALUES ('sim') ON CONFLICT DO NOTHING`)
	require.NoError(s.t, err)
	s.write("march.csv", marchInvoices)
	s.write("reconcile.yaml", "{out: nights, sources: [{folder: ., match: none}]}")
	s.write("twice.csv", doubleCharge)
	s.write("payments.csv", "invoice_no,amount,date,reference\nI1,5.00,2015-03-21,T2\n")
	return s
}

func (s *site) apply(o operation, preferred string) (ok bool, told string) {
	switch {
	case preferred == "grpc" && o.grpc != "":
		return s.call(s.expand(o.grpc))
	case preferred == "console" && o.review != "":
		_, review := s.console(s.expand(o.review))
		ok, told = s.console(s.expand(o.console) + "&confirm=" + s.find(`(?:name="confirm" value="|$)(\w*)`, review))
		return ok, review + told
	case preferred == "console" && o.console != "":
		return s.console(s.expand(o.console))
	case preferred == "command" && o.command != "", o.api == "":
		return s.command(s.expand(o.command))
	}
	return s.api(s.expand(o.api))
}

// expand replaces each name in angle brackets with its value in this installation. A number stands for that many letters.
func (s *site) expand(text string) string {
	read := func(use func(string) (bool, string), request, pattern string) string {
		_, told := use(s.expand(request))
		return s.find(pattern, told)
	}
	return regexp.MustCompile(`<\w+>`).ReplaceAllStringFunc(text, func(name string) string {
		name = strings.Trim(name, "<>")
		word := strings.TrimRight(name, "0123456789")
		n, _ := strconv.Atoi(name[len(word):])
		switch word {
		case "":
			return strings.Repeat("x", n)
		case "dir":
			return s.dir
		case "invoice":
			return read(s.api, "GET /invoices?invoice_no=I1", `"invoice_id":"(.+?)"`)
		case "credit":
			return read(s.api, "GET /credits", `"credit_id":"(.+?)"`)
		case "digest":
			return read(s.api, "GET /months/2015-03?preview=true", `"digest":"(.+?)"`)
		case "shipped":
			return read(s.api, "GET /manifest-groups", `"ship_date":"(.+?)"`)
		case "group":
			return read(s.api, "GET /finding-groups?group=higher_prices", `"digest":"(.+?)"`)
		case "claims":
			return read(s.console, "GET /disputes", `name="seen" value="(.+?)"`)
		case "correction": // Only a report gives it an id.
			return s.find(`(F-\w+).*,T2,`, testfile.Read(s.t, filepath.Join(s.dir, "report", "exceptions.csv")))
		}
		return s.query(map[string]string{
			"today":      `SELECT (now() AT TIME ZONE 'UTC')::date::text`,
			"order":      fmt.Sprint(`SELECT intent_id::text FROM label_intents WHERE order_id = `, n),
			"label":      fmt.Sprintf(`SELECT label_id::text FROM labels WHERE tracking_no = 'T%d'`, n),
			"revision":   `SELECT revision::text FROM labels WHERE tracking_no = 'T1'`,
			"overcharge": `SELECT finding_id FROM findings WHERE tracking_no = 'T1'`,
			"pause":      `SELECT (extract(epoch FROM paused_at) * 1e6)::bigint::text FROM carrier_accounts`,
			"recovery":   `SELECT (extract(epoch FROM began_at) * 1e6)::bigint::text FROM recoveries`,
			"key":        `SELECT key_id FROM api_keys WHERE caller_id = 'desk'`,
			"manifest":   `SELECT manifest_id::text FROM manifests`,
			"endpoint":   `SELECT endpoint_id::text FROM webhook_endpoints`,
		}[word])
	})
}
