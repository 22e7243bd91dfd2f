package outbox

import (
	"testing"
	"uuid"

	"github.com/stretchr/testify/require"

	"waybill/outbox/accept"
	"waybill/outbox/machine"
	"waybill/outbox/settle"
	"waybill/test/testdb"
)

// left has an order end in doubt, left to a person.
func (b *testBundle) left(s accept.Submission) uuid.UUID {
	b.t.Helper()
	b.carrier.caps = blind
	b.carrier.will(reply{answer: unknown})
	id := b.accept(s).IntentID
	require.NoError(b.t, b.work(id))
	require.Equal(b.t, machine.SettledByPerson, b.row(id).SettledBy)
	return id
}

// TestAKeyThatIsTakenMeanwhileNamesWhatItSettled: whoever comes second is told of the first's intent, not of its own.
func TestAKeyThatIsTakenMeanwhileNamesWhatItSettled(t *testing.T) {
	t.Parallel()
	b := setup(t, blind)
	first, second := b.left(submission()), b.left(submission())
	tx := b.begin()
	testdb.Exec(t, tx, `
		INSERT INTO settlement_keys (caller_id, idem_key, request_hash, lease_token, intent_id, verdict)
		VALUES ('ops', 'k', sha256('first'), $1, $2, 'not_bought_give_up')`, uuid.New(), first)
	type result struct {
		settled settle.Settled
		err     error
	}
	done := make(chan result, 1)
	go func() {
		s, err := b.box.Settlements.Settle(t.Context(), settle.Key{CallerID: "ops", Key: "k"}, settle.Settlement{IntentID: second, Verdict: settle.GiveUp, Actor: "ops", Why: "not on the list"}, nil)
		done <- result{s.Settled, err}
	}()
	b.awaitLock()
	require.NoError(t, tx.Commit(t.Context()))
	got := <-done
	require.ErrorIs(t, got.err, settle.ErrKeyReused)
	require.Equal(t, first, got.settled.IntentID)
	require.Equal(t, machine.InDoubt, b.row(second).State)
}
