package outbox

import (
	"context"
	"fmt"

	"github.com/google/uuid"
	"github.com/jackc/pgx/v5"
)

// Wait blocks until the intent that an answer is about is final or left to a person, and returns its answer; or
// until ctx ends, and returns what it stands for then. However many wait, they cost one query for all whose
// intents have just ended. The answer must be a moment old: nobody is notified of what ended long ago.
func (o *Outbox) Wait(ctx context.Context, last Answer) (Answer, error) {
	if last.ended() {
		return last, nil
	}
	id := last.IntentID
	ended := o.hub.Join(id)
	defer o.hub.Leave(id, ended)
	select {
	case answer := <-ended:
		return answer, nil
	case <-ctx.Done():
	case <-o.hub.Closing():
	}
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), o.cfg.Patience)
	defer cancel()
	answer, err := o.answering.Do(ctx, id)
	if err != nil {
		return Answer{}, fmt.Errorf("%w: waiting for label intent %s: %w", ErrUnavailable, id, err)
	}
	return answer, nil
}

// ended is true if no job will change the answer any more.
func (a Answer) ended() bool { return a.Kind == Final || a.left }

// answerAll tells what intents stand for, for the requests that wait for them.
func (o *Outbox) answerAll(ctx context.Context, ids []uuid.UUID) ([]Answer, error) {
	found := make([]*intentStatus, len(ids))
	err := o.txn.Read(ctx, func(rows pgx.Rows) error { return scanStatuses(rows, found, false) }, `
		SELECT t.n, `+statusColumns+`
		FROM unnest($1::uuid[]) WITH ORDINALITY AS t (intent_id, n)
		CROSS JOIN LATERAL (
			SELECT * FROM label_intents AS i WHERE i.intent_id = t.intent_id LIMIT 1
		) AS i`+statusJoins, ids)
	if err != nil {
		return nil, fmt.Errorf("reading the answers of %d intents: %w", len(ids), err)
	}
	answers := make([]Answer, len(ids))
	for i, s := range found {
		if s == nil {
			continue
		}
		var err error
		if answers[i], err = s.current(); err != nil {
			return nil, err
		}
	}
	return answers, nil
}
