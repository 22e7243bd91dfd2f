package api

import (
	"fmt"
	"net/http"
	"testing"

	"github.com/stretchr/testify/require"

	"waybill/internal/command"
	"waybill/outbox/problem"
)

func TestSettleCommand(t *testing.T) {
	t.Parallel()

	// doubtful is an intent that waits for a person, and the environment of the command.
	doubtful := func(t *testing.T) (*testBundle, int, string, map[string]string) {
		t.Helper()
		b := setup(t)
		return b, 1, b.inDoubt(t, 1), b.env
	}

	t.Run("BoughtBecomesTheAnswer", func(t *testing.T) {
		t.Parallel()
		b, o, id, env := doubtful(t)
		args := []string{
			"settle", id, "--verdict", "bought", "--actor", "jane", "--why", "invoice 4711, line 12",
			"--account", "SIM-1", "--carrier-label-id", "L77", "--tracking-no", "GRD77", "--service", "ground",
			"--cost-cents", "600", "--currency", "USD",
		}
		code, _, stderr := execute(t.Context(), env, args...)
		require.Equal(t, command.OK, code, stderr)
		got := b.post(t, o)
		require.Equal(t, http.StatusCreated, got.status)
		require.Contains(t, got.body, `"tracking_no":"GRD77"`)
		require.Contains(t, got.body, `"label_format":"pdf"`)
		require.NotContains(t, got.body, "invoice", "the reason is for operators only")

		code, _, stderr = execute(t.Context(), env, args...)
		require.Equal(t, command.Error, code)
		require.Contains(t, stderr, "This intent is purchased")

		args[1] = b.inDoubt(t, 2)
		code, _, stderr = execute(t.Context(), env, args...)
		require.Equal(t, command.Error, code)
		require.Contains(t, stderr, "This label belongs to another parcel or version")
	})

	t.Run("ServiceName", func(t *testing.T) {
		t.Parallel()
		b, o, id, env := doubtful(t)
		_, err := b.pool.Exec(t.Context(), `UPDATE label_intents SET request = jsonb_set(request::jsonb, '{service}', '"03"')::json`)
		require.NoError(t, err)
		code, _, stderr := execute(t.Context(), env, "settle", id, "--verdict", "bought", "--actor", "jane", "--why", "portal", "--account", "SIM-1",
			"--carrier-label-id", "L77", "--tracking-no", "GRD77", "--service", "Ground", "--currency", "USD", "--cost-cents", "600")
		require.Equal(t, command.OK, code, stderr)
		require.Contains(t, b.post(t, o).body, `"service":"03"`)
	})

	t.Run("CostUnknown", func(t *testing.T) {
		t.Parallel()
		b, o, id, env := doubtful(t)
		args := []string{
			"settle", id, "--verdict", "bought", "--actor", "jane", "--why", "search", "--account", "SIM-1",
			"--carrier-label-id", "L77", "--tracking-no", "GRD77", "--service", "ground", "--currency", "USD", "--cost-unknown",
		}
		code, _, _ := execute(t.Context(), env, append(args, "--cost-cents", "600")...)
		require.Equal(t, command.Usage, code)
		code, _, stderr := execute(t.Context(), env, args...)
		require.Equal(t, command.OK, code, stderr)
		require.Contains(t, b.post(t, o).body, `"cost_unknown":true`)
	})

	t.Run("GivingUpIsSaved", func(t *testing.T) {
		t.Parallel()
		b, o, id, env := doubtful(t)
		code, _, stderr := execute(t.Context(), env, "settle", id,
			"--verdict", "not_bought_give_up", "--attempts", "1", "--actor", "jane", "--why", "carrier support, ticket 7")
		require.Equal(t, command.OK, code, stderr)
		b.post(t, o).requireProblem(t, problem.CarrierUnavailable)
	})

	// Reconciliation expects a key for as long as the service keeps keys, whoever completed them.
	t.Run("TheKeyIsKeptAsLongAsAnyOther", func(t *testing.T) {
		t.Parallel()
		kept := func(b *testBundle, o int) (hours int) {
			require.NoError(t, b.pool.QueryRow(t.Context(), `
				SELECT (extract(epoch FROM expires_at - now()) / 3600)::int
				FROM idempotency_keys
				WHERE idem_key = $1`, fmt.Sprint("label:", o)).Scan(&hours))
			return hours
		}
		b, o, id, env := doubtful(t)
		env["WAYBILL_KEY_TTL"] = "72h"
		code, _, stderr := execute(t.Context(), env, "settle", id,
			"--verdict", "not_bought_give_up", "--attempts", "1", "--actor", "jane", "--why", "carrier support, ticket 7")
		require.Equal(t, command.OK, code, stderr)
		require.Equal(t, 72, kept(b, o))

		b, o, id, _ = doubtful(t)
		const giveUp = `{"verdict": "not_bought_give_up", "actor": "jane", "why": "ticket 7", "attempts": 1}`
		require.Equal(t, http.StatusOK, b.send(t, "/v1/intents/"+id+"/settle", "ticket-7", giveUp).status)
		require.Equal(t, 48, kept(b, o))
	})

	t.Run("MistakesAreToldBeforeAnythingIsOpened", func(t *testing.T) {
		t.Parallel()
		env := map[string]string{"DATABASE_URL": "postgres://nobody@127.0.0.1:1/none"}
		for says, args := range map[string][]string{
			"not a valid intent id": {"settle", "4711", "--verdict", "not_bought_give_up", "--attempts", "1", "--actor", "a", "--why", "b"},
			"--attempts":            {"settle", "01a22d9e-2b9b-73bd-8363-f1dd55ee4e7a", "--verdict", "not_bought_give_up", "--actor", "a", "--why", "b"},
			"--account":             {"settle", "01a22d9e-2b9b-73bd-8363-f1dd55ee4e7a", "--verdict", "bought", "--actor", "a", "--why", "b"},
			"--why":                 {"settle", "01a22d9e-2b9b-73bd-8363-f1dd55ee4e7a", "--verdict", "not_bought_give_up", "--attempts", "1", "--actor", "a"},
			"must be one":           {"settle", "01a22d9e-2b9b-73bd-8363-f1dd55ee4e7a", "--verdict", "maybe", "--actor", "a", "--why", "b"},
		} {
			code, _, stderr := execute(t.Context(), env, args...)
			require.Equal(t, command.Usage, code)
			require.Contains(t, stderr, says)
			require.Contains(t, stderr, "See api settle --help")
		}
	})
}
