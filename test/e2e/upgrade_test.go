package e2e

import (
	"context"
	"encoding/json/v2"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"waybill/outbox/query"
	"waybill/simulator"
	"waybill/test/rig"
	"waybill/test/testdb"
)

// version is the programs of one version.
type version struct{ name, dir string }

// nextMigration is what a migration may do while programs that do not know it are at work: see
// docs/contributors/development.md.
const nextMigration = `
	ALTER TABLE idempotency_keys ADD COLUMN next_seen timestamptz DEFAULT now();
	ALTER TABLE label_intents ADD COLUMN next_note text;
	ALTER TABLE label_intents ADD CONSTRAINT next_note_length CHECK (length(next_note) < 100) NOT VALID;
	ALTER TABLE labels ADD COLUMN next_stops integer NOT NULL DEFAULT 0;
	CREATE INDEX next_labels_stops ON labels (next_stops);
	CREATE TABLE next_stops (stop_id bigint GENERATED ALWAYS AS IDENTITY PRIMARY KEY, label_id uuid REFERENCES labels);`

// nextBuild builds these programs with one migration more, once for all tests.
var nextBuild = sync.OnceValues(func() (version, error) {
	next := version{name: "next", dir: filepath.Join(binaries, "next")}
	last, err := lastMigration()
	if err != nil {
		return next, err
	}
	name := nextName(last)
	if err := os.MkdirAll(next.dir, 0o700); err != nil {
		return next, err
	}
	source := filepath.Join(next.dir, name)
	if err := os.WriteFile(source, []byte(nextMigration), 0o600); err != nil {
		return next, err
	}
	there, err := filepath.Abs(filepath.Join("../..", "migrations", name))
	if err != nil {
		return next, err
	}
	text, err := json.Marshal(map[string]map[string]string{"Replace": {there: source}})
	if err != nil {
		return next, err
	}
	overlay := filepath.Join(next.dir, "overlay.json")
	if err := os.WriteFile(overlay, text, 0o600); err != nil {
		return next, err
	}
	return next, build(next.dir+"/", "-overlay", overlay, "./cmd/api", "./cmd/worker")
})

// lastMigration is the name of the newest one.
func lastMigration() (string, error) {
	names, err := filepath.Glob(filepath.Join("../..", "migrations", "[0-9]*.sql"))
	if err != nil || len(names) == 0 {
		return "", fmt.Errorf("finding the migrations: %w", err)
	}
	return filepath.Base(slices.Max(names)), nil
}

func nextName(last string) string {
	var number int
	_, _ = fmt.Sscanf(last, "%d_", &number) // Without one the build fails.
	return fmt.Sprintf("%04d_next.sql", number+1)
}

// run runs a command of a build to its end.
func (b version) run(t *testing.T, database, program string, args ...string) (string, error) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), rig.Patience)
	defer cancel()
	env := rig.Settings(database, writeCarriers(t, "http://127.0.0.1:1", simulator.Keyed, time.Second))
	out, err := launcher(b.dir, env).Command(ctx, program, args...).CombinedOutput()
	return string(out), err
}

// upgrade is a service that is on its way from one build to another.
type upgrade struct {
	*stack

	charges chan struct{}
	apis    map[version]*process // as clients see them
}

// begin starts a program of a build and returns when it serves. It must keep running until stop, or the end of the test.
func (u *upgrade) begin(b version, program string, args ...string) (stop func()) {
	u.t.Helper()
	p := u.join(startFrom(u.t, b.dir, u.envOf(program), program, args...))
	if program == "api" {
		u.apis[b] = p
	}
	stop = sync.OnceFunc(func() {
		if !p.Running() {
			u.t.Errorf("the %s of build %s ended by itself: %s", program, b.name, p.Wait())
		}
		p.terminate()
	})
	u.t.Cleanup(stop)
	return stop
}

// order buys a label by way of one API, whichever worker there is.
func (u *upgrade) order(b version, n int) {
	u.t.Helper()
	a, err := u.post(u.t.Context(), u.apis[b], orderOf(n), "Prefer", "wait=30")
	require.NoError(u.t, err)
	require.Contains(u.t, []string{"201", "202"}, a.said(), "%s: %s", b.name, a.body)
	u.awaitCount(0, fmt.Sprintf(`SELECT count(*) FROM label_intents WHERE order_id = %d AND state = 'pending'`, n))
}

// requireRefused places an order by way of one API, and waits until an outdated worker has been refused it without a call.
func (u *upgrade) requireRefused(b version, n int) {
	u.t.Helper()
	a, err := u.post(u.t.Context(), u.apis[b], orderOf(n))
	require.NoError(u.t, err)
	require.Equal(u.t, "202", a.said(), "%s: %s", b.name, a.body)
	u.awaitCount(1, fmt.Sprintf(`
		SELECT count(*) FROM label_intents JOIN idempotency_keys USING (caller_id, idem_key)
		WHERE order_id = %d AND calls = 0 AND lease_token = %s`, n, query.RefusedToken))
}

// awaitCharges lets the load go on.
func (u *upgrade) awaitCharges(n int) {
	u.t.Helper()
	for range n {
		await(u.t, "a charge", u.charges)
	}
}

// apart is where the orders begin that are not a part of the load.
const apart = 1_000_000

// play takes a service from one build to the other, under load. Clients never stop, and every answer of one build is the other's,
// byte for byte. Each pairing of old and new programs sells a label, unless the migration makes the old worker outdated.
func play(t *testing.T, before, after version, outdated bool) {
	t.Helper()
	const orders, refused = 160, 5
	database := testdb.Empty(t)
	out, err := before.run(t, database, "api", "migrate")
	require.NoError(t, err, out)
	charges := make(chan struct{}, 2*orders)
	carrier := startCarrier(t, simulator.Faults{LatencyMS: 10, LatencySpreadMS: 40, Rules: []simulator.Rule{
		{Fault: simulator.Refuse, Probability: 0.2, Count: refused},
		{Fault: simulator.ResetAfterCharge, Probability: 0.1, Count: 10},
	}}, hooks{charged: func(simulator.Entry) { charges <- struct{}{} }})
	u := &upgrade{
		stack:   newStack(t, carrier, settings{database: database}),
		charges: charges, apis: map[version]*process{},
	}
	stopOldAPI := u.begin(before, "api", "serve")
	stopOldWorker := u.begin(before, "worker")
	accepted := make(chan error, 1)
	go func() { accepted <- u.submitAll(1, orders+1) }()
	u.awaitCharges(40)

	out, err = after.run(t, database, "api", "migrate")
	require.NoError(t, err, out)
	withOldWorker := u.requireRefused
	if !outdated {
		u.awaitCharges(20) // The old ones alone, on the new tables.
		withOldWorker = u.order
	}
	withOldWorker(before, apart+1)

	u.begin(after, "api", "serve")
	withOldWorker(after, apart+2)
	u.begin(after, "worker")
	u.awaitCharges(20) // All of them.
	u.order(before, apart+1)
	u.order(after, apart+2)
	stopOldWorker()
	u.order(before, apart+3) // The old API and the new worker.

	u.sameAnswers(before, after, 3)
	u.exec(`
		UPDATE idempotency_keys SET expires_at = expires_at - interval '2 days' WHERE state = 'completed'`)
	u.awaitCount(0, `SELECT count(*) FROM idempotency_keys WHERE state = 'completed' AND expires_at < now()`)
	u.sameAnswers(before, after, 3) // Made again from what is kept.

	stopOldAPI()
	require.NoError(t, <-accepted)
	got := requireTruth(u.stack)
	require.Equal(t, orders+3, got.purchased+got.rejected)
	require.LessOrEqual(t, got.rejected, refused)
	require.Len(t, carrier.charges(), got.purchased)
}

// sameAnswers repeats the first orders that were set apart, which are decided, at both builds.
func (u *upgrade) sameAnswers(before, after version, many int) {
	u.t.Helper()
	for n := range many {
		o := orderOf(apart + n + 1)
		var answers []answer
		for _, b := range []version{before, after} {
			a, err := u.post(u.t.Context(), u.apis[b], o)
			require.NoError(u.t, err)
			require.Contains(u.t, []string{"201", "422 carrier_rejected"}, a.said(), "%s: %s", b.name, a.body)
			require.Equal(u.t, "true", a.header.Get("Idempotent-Replayed"))
			answers = append(answers, a)
		}
		require.Equal(u.t, string(answers[0].body), string(answers[1].body))
		require.Equal(u.t, answers[0].status, answers[1].status)
		require.Equal(u.t, answers[0].header.Get("Location"), answers[1].header.Get("Location"))
	}
}

// TestUpgrade: from one build to the next, with a migration between, while orders come in. Nothing is lost,
// nothing is bought twice, and no answer changes.
func TestUpgrade(t *testing.T) {
	t.Parallel()
	ours := version{name: "ours", dir: binaries}
	t.Run("ToOneMigrationMore", func(t *testing.T) {
		t.Parallel()
		next, err := nextBuild()
		require.NoError(t, err)
		play(t, ours, next, false)
	})
	t.Run("FromThePreviousRelease", func(t *testing.T) {
		t.Parallel()
		dir := previousRelease(t)
		if dir == "" {
			t.Skip(noPreviousRelease)
		}
		play(t, version{name: "old", dir: dir}, ours, true)
	})
}

// TestUpgradeRefuses: a program that cannot work with the tables there are says so, says what to do, and ends.
func TestUpgradeRefuses(t *testing.T) {
	t.Parallel()
	next, err := nextBuild()
	require.NoError(t, err)
	last, err := lastMigration()
	require.NoError(t, err)
	ours := version{name: "ours", dir: binaries}
	refuses := func(t *testing.T, b version, database string, words ...string) {
		t.Helper()
		for program, args := range map[string][]string{"api": {"serve"}, "worker": nil} {
			out, err := b.run(t, database, program, args...)
			var exit *exec.ExitError
			require.ErrorAs(t, err, &exit, "%s: %s", program, out)
			require.Positive(t, exit.ExitCode(), "%s: %s", program, out)
			for _, word := range words {
				require.Contains(t, out, word, program)
			}
		}
	}
	t.Run("TablesOfOneMigrationLess", func(t *testing.T) {
		t.Parallel()
		database := testdb.URL(t)
		refuses(t, next, database, "older than this binary", "it lacks "+nextName(last), `run "waybill migrate"`)
		out, err := next.run(t, database, "api", "migrate")
		require.NoError(t, err, out)
		// And the one before works with them: TestUpgrade. It leaves alone what it does not know.
		out, err = ours.run(t, database, "api", "migrate")
		require.NoError(t, err, out)
		newest := testdb.Value[string](t, testdb.Pool(t, database),
			`SELECT name FROM schema_migrations ORDER BY version DESC LIMIT 1`)
		require.Equal(t, nextName(last), newest)
	})
	t.Run("NoTables", func(t *testing.T) {
		t.Parallel()
		refuses(t, ours, testdb.Empty(t), "no schema yet", `run "waybill migrate"`)
	})
	t.Run("TablesOfAnotherHistory", func(t *testing.T) {
		t.Parallel()
		database := testdb.URL(t)
		testdb.Exec(t, testdb.Pool(t, database), `UPDATE schema_migrations SET sha256 = 'another' WHERE name = $1`, last)
		refuses(t, ours, database, last+" was changed after it was applied", "put it back as it was")
		out, err := ours.run(t, database, "api", "migrate")
		require.Error(t, err)
		require.Contains(t, out, last+" was changed after it was applied")
	})
}
