package reconcile

import (
	"context"
	"net/url"
	"strings"
	"testing"

	"github.com/jackc/pgx/v5"
	"github.com/stretchr/testify/require"

	"waybill/migrations"
	"waybill/test/testdb"
	"waybill/test/testfile"
)

// manualGrants are the statements of the manual.
func manualGrants(t *testing.T) []string {
	t.Helper()
	manual := testfile.Read(t, "../../../deploy/reconcile-grants.sql")
	_, block, found := strings.Cut(manual, "\n\n")
	require.True(t, found)
	return strings.Split(strings.TrimSpace(block), "\n")
}

// as makes a role with some of the manual's grants, and lets the command act in it. Without grants it
// gets those of "waybill migrate --reconcile-role".
func (b *bundle) as(grants []string) {
	b.t.Helper()
	role := testdb.Value[string](b.t, b.pool, `SELECT current_database() || '_finance'`)
	name := pgx.Identifier{role}.Sanitize()
	b.exec(`CREATE ROLE ` + name)
	b.t.Cleanup(func() {
		// Roles are the server's, and outlive the test's database.
		_, err := b.pool.Exec(context.WithoutCancel(b.t.Context()), `DROP OWNED BY `+name+`; DROP ROLE `+name)
		require.NoError(b.t, err)
	})
	if grants == nil {
		require.NoError(b.t, migrations.Grant(b.t.Context(), b.pool, migrations.Roles{Reconcile: role}))
	}
	for _, grant := range grants {
		before, found := strings.CutSuffix(grant, " TO reconcile;")
		require.True(b.t, found, grant)
		b.exec(before + ` TO ` + name)
	}
	address, err := url.Parse(b.url)
	require.NoError(b.t, err)
	query := address.Query()
	query.Set("options", "-crole="+role)
	address.RawQuery = query.Encode()
	b.url = address.String()
}

func TestTheGrantsOfTheManualAreEnough(t *testing.T) {
	t.Parallel()
	all := manualGrants(t)
	for _, tt := range []struct {
		name   string
		grants []string
		args   []string
	}{
		{"NoStore", all[:1], []string{"--no-store"}},
		{"Store", all[:4], nil},
		{"Settle", all, []string{"--settle"}},
		{"SettleWithMigrateRole", nil, []string{"--settle"}},
	} {
		t.Run(tt.name, func(t *testing.T) {
			t.Parallel()
			b := setup(t).strict()
			b.doubt(1, "SIM-1")
			b.buy(label{n: 2})
			// What is settled is a reprint, which replaces the parcel's label.
			b.exec(`UPDATE label_intents SET order_id = $2, label_version = 2 WHERE intent_id = $1`,
				label{n: 1}.intentID(), 1002)
			b.invoiceFile("march.csv", "INV-1", "17.80",
				row{tracking: "SIM000077", ref: reference(1), amount: "8.40"}, row{tracking: tracking(2), amount: "9.40"})
			b.exec(`INSERT INTO callers (caller_id) VALUES ('fulfilment')`)
			b.exec(`
				INSERT INTO webhook_endpoints (endpoint_id, caller_id, url, types, secret)
				VALUES (gen_random_uuid(), 'fulfilment', 'https://orders.example.com/', '{}', decode(repeat('00', 32), 'hex'))`)
			b.as(tt.grants)
			for range 2 {
				got := b.run(tt.args...)
				require.Equal(t, exitFindings, got.status, got.stderr)
			}
			if tt.name == "NoStore" {
				return
			}
			id := b.exceptionRows()[0]["finding_id"]
			require.Equal(t, exitClean, b.command("findings", "ack", id, "--why=small", "--actor=ann").status)
			require.Equal(t, strings.HasPrefix(tt.name, "Settle"), b.intentState() == "purchased")
			events := testdb.Value[int](t, b.pool, `SELECT count(*) FROM webhook_deliveries`)
			require.Equal(t, strings.HasPrefix(tt.name, "Settle"), events == 1, "its caller hears of it")
		})
	}
}
