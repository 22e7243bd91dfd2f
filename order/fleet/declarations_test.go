package fleet

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/jackc/pgx/v5/pgxpool"
	"github.com/prometheus/client_golang/prometheus"
	"github.com/stretchr/testify/require"
	"go.uber.org/zap/zaptest"

	"waybill/carrier"
	"waybill/carrier/carrierkind"
	"waybill/carrier/catalog"
	"waybill/test/testdb"
	"waybill/test/testfile"
)

// The states of a fakeConnector.
const (
	inSandbox    = carrierkind.InSandbox
	inProduction = carrierkind.InProduction
	down         = carrierkind.Environment("")
)

// fakeConnector serves only a declaration.
type fakeConnector struct {
	url   string
	state atomic.Value
}

func startConnector(t *testing.T, state carrierkind.Environment) *fakeConnector {
	t.Helper()
	c := new(fakeConnector)
	c.state.Store(state)
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		state := c.state.Load()
		if state == down {
			w.WriteHeader(http.StatusBadGateway)
			return
		}
		w.Header().Set("Content-Type", "application/json")
		fmt.Fprintf(w, `{"protocol_version": 1, "services": ["ground"], "label_formats": ["pdf"], "sandbox": %t}`, state == inSandbox)
	}))
	t.Cleanup(server.Close)
	c.url = server.URL
	return c
}

// join starts a process with the simulator and the connector's account, which has the given fields.
func (c *fakeConnector) join(t *testing.T, db *pgxpool.Pool, fields string) *Member {
	t.Helper()
	path := testfile.Temp(t, "carriers.yaml", `{default_carrier: sim, carriers: [{kind: sim, base_url: "http://127.0.0.1:1"},
  {kind: http, account: A, base_url: "`+c.url+`", `+fields+`}]}`)
	carriers, err := catalog.Load(path, func(name string) string { return name })
	require.NoError(t, err)
	m, err := Join(t.Context(), Config{DB: db, Program: Worker, Carriers: carriers, Registry: prometheus.NewRegistry(), Logger: zaptest.NewLogger(t)})
	require.NoError(t, err)
	t.Cleanup(func() { m.Leave(t.Context()) })
	return m
}

// probe returns the reason why the account "a" would not buy now.
func probe(t *testing.T, m *Member) error {
	t.Helper()
	account, _ := m.Carriers.Carrier("a")
	return account.(carrier.Prober).Probe(t.Context())
}

func TestAConnectorsIDFollowsItsDeclaration(t *testing.T) {
	t.Parallel()
	const plain, marked, renamed = "name: a", "name: a, sandbox: true", "name: b"
	type start struct {
		state  carrierkind.Environment
		fields string
		id     string
		want   carrierkind.Environment
	}
	for name, starts := range map[string][]start{
		"Leaves":          {{inSandbox, plain, "a", inSandbox}, {inProduction, plain, "a-2", inProduction}, {inSandbox, plain, "a", inSandbox}},
		"Enters":          {{inProduction, plain, "a", inProduction}, {inSandbox, plain, "a-2", inSandbox}},
		"IsMarked":        {{inSandbox, plain, "a", inSandbox}, {inSandbox, marked, "a", inSandbox}, {inSandbox, plain, "a", inSandbox}},
		"IsDown":          {{inSandbox, plain, "a", inSandbox}, {down, plain, "a", inSandbox}, {inProduction, plain, "a-2", inProduction}},
		"IsDownAndMarked": {{inSandbox, plain, "a", inSandbox}, {down, marked, "a", inSandbox}, {down, plain, "a", inSandbox}},
		"NeverResponded":  {{down, plain, "a", inProduction}, {inSandbox, plain, "a", inSandbox}},
		"IsDownAfterLeaving": {
			{inSandbox, plain, "a", inSandbox},
			{inProduction, plain, "a-2", inProduction},
			{down, plain, "a-2", inProduction},
			{down, renamed, "a-2", inProduction},
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			db, c := testdb.New(t), startConnector(t, down)
			for i, s := range starts {
				c.state.Store(s.state)
				m := c.join(t, db, s.fields)
				require.Equal(t, s.id, m.Carriers.ID("a"), "start %d", i)
				require.Equal(t, s.want, m.Carriers.Environment("a"), "start %d", i)
				require.Equal(t, s.want == inProduction, testdb.Value[bool](t, db, `SELECT sells_real_labels()`), "start %d", i)
				require.Equal(t, s.want == inProduction, m.Carriers.SellsTestLabels("sim"), "start %d", i)
				if s.state != down {
					require.NoError(t, probe(t, m), "start %d", i)
				}
				m.Leave(t.Context())
			}
		})
	}
}

func TestAConnectorThatCrossesIsHeldUntilARestart(t *testing.T) {
	t.Parallel()
	for first, second := range map[carrierkind.Environment]carrierkind.Environment{inSandbox: inProduction, inProduction: inSandbox} {
		for _, atStart := range []carrierkind.Environment{first, down} {
			t.Run(fmt.Sprint(first, ", down at the start: ", atStart == down), func(t *testing.T) {
				t.Parallel()
				db, c := testdb.New(t), startConnector(t, atStart)
				m := c.join(t, db, "name: a")
				c.state.Store(first)
				require.Eventually(t, func() bool { return probe(t, m) == nil }, time.Minute, 10*time.Millisecond)
				require.Equal(t, first == inProduction, testdb.Value[bool](t, db, `SELECT sells_real_labels()`))

				c.state.Store(second)
				require.ErrorContains(t, probe(t, m), "restart Waybill")
				require.Equal(t, first, m.Carriers.Environment("a"))
				c.state.Store(first)
				require.NoError(t, probe(t, m))

				c.state.Store(second)
				require.Equal(t, "a-2", c.join(t, db, "name: a").Carriers.ID("a"))
			})
		}
	}
}

func TestTheFirstDeclarationThatAnyProcessReceivesCounts(t *testing.T) {
	t.Parallel()
	db, c := testdb.New(t), startConnector(t, down)
	m := c.join(t, db, "name: a")
	testdb.Exec(t, db, `UPDATE account_names SET environment = 'sandbox' WHERE carrier = 'a'`) // as another process does
	c.state.Store(inProduction)
	var err error
	require.Eventually(t, func() bool {
		err = probe(t, m)
		return err == nil || strings.Contains(err.Error(), "restart Waybill")
	}, time.Minute, 10*time.Millisecond)
	require.Error(t, err)
}

func TestAConnectorsEnvironmentBeforeTheUpgrade(t *testing.T) {
	t.Parallel()
	const plain, marked = "name: a", "name: a, sandbox: true"
	for name, tt := range map[string]struct {
		from, to      string // The entry before and after the upgrade.
		before, after carrierkind.Environment
		testLabel     bool
		id            string
		want          carrierkind.Environment
	}{
		"StaysASandbox":        {plain, plain, inSandbox, inSandbox, true, "a", inSandbox},
		"StaysInProduction":    {plain, plain, inProduction, inProduction, false, "a", inProduction},
		"SandboxIsDown":        {plain, plain, inSandbox, down, false, "a", inSandbox},
		"ProductionIsDown":     {plain, plain, inProduction, down, false, "a", inProduction},
		"Leaves":               {plain, plain, inSandbox, inProduction, false, "a-2", inProduction},
		"Enters":               {plain, plain, inProduction, inSandbox, false, "a-2", inSandbox},
		"IsMarked":             {plain, marked, inSandbox, inSandbox, false, "a", inSandbox},
		"HadLeftAndWasHeld":    {marked, plain, inProduction, inProduction, false, "a-2", inProduction},
		"HadLeftAndNotYetSold": {plain, plain, inProduction, inProduction, true, "a-2", inProduction},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			db, c := testdb.New(t), startConnector(t, tt.before)
			c.join(t, db, tt.from).Leave(t.Context())
			if tt.testLabel {
				sell(t, db, 0, true)
			}
			forget(t, db)
			c.state.Store(tt.after)
			m := c.join(t, db, tt.to)
			require.Equal(t, tt.id, m.Carriers.ID("a"))
			require.Equal(t, tt.want, m.Carriers.Environment("a"))
		})
	}
}
