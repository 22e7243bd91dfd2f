package purchase

import (
	"context"
	"errors"
	"slices"
	"sync"
	"time"

	"go.uber.org/zap"

	"waybill/carrier"
	"waybill/internal/fault"
	"waybill/internal/tracing"
	"waybill/outbox/internal/dispatch"
	"waybill/outbox/internal/failover"
	"waybill/outbox/machine"
	"waybill/outbox/recovery"
)

// The timeouts of a question. The timeout at other accounts is short, because an account that hangs would delay every order.
const (
	ownQuestionTimeout   = 15 * time.Second
	otherQuestionTimeout = 5 * time.Second
)

// askFirst asks the carriers whether a restore has lost the order's label. If none shows it, the order is bought or withdrawn
// under the same lease. Package recovery says which orders ask.
func (a *Attempt) askFirst(ctx context.Context) (machine.Conclusion, error) {
	if err := fault.Point(ctx, "ask", "before_send"); err != nil {
		return machine.Conclusion{}, err
	}
	failure := a.askAll(ctx)
	if err := fault.Point(ctx, "ask", "after_answer"); err != nil {
		return machine.Conclusion{}, err
	}
	if len(a.lost) > 0 {
		conclusion := machine.AskAgain(a.Before, machine.LostWithRestore)
		a.log("question", conclusion, zap.Int("found", len(a.lost)))
		return conclusion, nil
	}
	if errors.Is(failure, dispatch.ErrNoSlot) {
		return machine.AskAgain(a.Before, machine.LookUpLater), nil
	}
	if conclusion, ends := machine.ConcludeQuestion(a.Before, a.Order.Carrier, failure); ends {
		return conclusion, nil
	}
	conclusion, err := a.recordAndCall(ctx, machine.Conclusion{})
	return machine.NoteQuestion(conclusion, a.Order.Carrier, failure), err
}

// askAll asks the accounts at the same time, and sets a.lost. It returns the error of the order's own account.
func (a *Attempt) askAll(ctx context.Context) (failure error) {
	ctx, cancel := context.WithTimeout(ctx, a.timeLeft())
	defer cancel()
	answers := make([]recovery.Answer, len(a.Restore.Ask))
	var asking sync.WaitGroup
	for i, name := range a.Restore.Ask {
		asking.Go(func() {
			var err error
			if answers[i], err = a.ask(ctx, name); name == a.Order.Carrier {
				failure = err
			}
			a.worker.unanswered.ReportTask(name, err)
		})
	}
	asking.Wait()
	a.lost = slices.DeleteFunc(answers, func(answer recovery.Answer) bool { return !answer.Found() })
	return failure
}

// ask sends the question to one account. At the order's own account, the job has already waited for its turn. At any other
// account, the question takes a request slot only if one is free soon, because a slow account must not limit the purchases of another.
func (a *Attempt) ask(ctx context.Context, name string) (_ recovery.Answer, err error) {
	account, permit, timeout := a.worker.Accounts[name], a.pass.Permit, ownQuestionTimeout
	if name != a.Order.Carrier {
		timeout = otherQuestionTimeout
		if permit, err = a.cfg.Dispatcher.Quote(ctx, a.worker.Limits(account)); err != nil {
			return recovery.Answer{}, err
		}
	}
	if ctx, err = permit.Reserve(ctx, min(timeout, a.timeLeft()-account.Timeout)); err != nil {
		return recovery.Answer{}, err
	}
	ctx, cancel := context.WithTimeout(ctx, min(timeout, account.Timeout))
	defer cancel()
	_, span := tracing.Call(ctx, "carrier lookup")
	answer, err := recovery.Ask(ctx, account.Carrier, a.question(name), permit.ObserveError)
	span.Failed(err != nil).End()
	return answer, err
}

// question returns the query for the label that the named account would have sold for the order. It has no remote id, because
// the lost call may have bought another prepared shipment than the backup knows of.
func (a *Attempt) question(name string) carrier.Query {
	q := carrier.Query{Reference: a.Order.Reference, Since: a.Restore.AskSince, CarrierKey: a.Order.CarrierKey(a.Lease.Key), Shipment: a.Order.Shipment}
	choices := a.Order.Choices.All()
	if i := slices.IndexFunc(choices, func(c failover.Choice) bool { return c.Carrier == name }); i >= 0 && name != a.Order.Carrier {
		q.Shipment = *readShipment([]byte(choices[i].Request))
	}
	return q
}
