package console

import (
	"cmp"
	"errors"
	"fmt"
	"slices"

	"waybill/outbox/recovery"
	"waybill/storage/lineage"
)

// recoverySteps are the steps of a recovery that has begun, in order.
var recoverySteps = []recovery.Step{
	recovery.StartWorkers, recovery.Repeat, recovery.Wait, recovery.Resolve, recovery.Reconcile, recovery.Nothing,
}

// recoveryView is the latest recovery, as its page shows it.
type recoveryView struct{ recovery.Status }

// Done reports whether the recovery has passed a step.
func (r recoveryView) Done(step recovery.Step) bool {
	return slices.Index(recoverySteps, step) < slices.Index(recoverySteps, r.NextStep())
}

// Progress returns the badge of a step.
func (r recoveryView) Progress(step recovery.Step) string {
	switch {
	case r.Done(step):
		return "Done"
	case step == r.NextStep():
		return "Now"
	default:
		return "Later"
	}
}

// Seen identifies the recovery, so that a page from before another restore cannot make a declaration.
func (r recoveryView) Seen() string { return fmt.Sprint(r.BeganAt.UnixMicro()) }

// showRecovery leads through a recovery. Beginning and ending one are commands, because they need the database's owner.
func (c *Console) showRecovery(r *request) error {
	question, questionErr := c.Recovery.Question(r.Context())
	callers, callersErr := c.Records.Callers(r.Context())
	page := data{"Question": question, "Remedy": lineage.RemedyFor(question), "Callers": callers, "R": nil}
	status, err := c.Recovery.Status(r.Context())
	switch {
	case errors.Is(err, recovery.ErrNone):
		err = nil
	case question == "": // Otherwise the status is that of an earlier restore.
		page["R"], page["NewFrom"] = recoveryView{status}, status.BeganAt.Add(recovery.ClockSkew)
	}
	if err := cmp.Or(questionErr, callersErr, err); err != nil {
		return err
	}
	return c.render(r, "recovery", "Recovery", page)
}

// everyCaller is the form's value for all callers. No caller can have this name.
const everyCaller = "*"

func (c *Console) declareRepeated(r *request) (string, error) {
	why, err := r.reason()
	if err != nil {
		return "", err
	}
	status, err := c.Recovery.Status(r.Context())
	switch {
	case errors.Is(err, recovery.ErrNone), err == nil && (status.EndedAt != nil || recoveryView{status}.Seen() != r.field("seen")):
		return "", errStale
	case err != nil:
		return "", err
	case r.field("caller") == "":
		return "", invalid("Choose the caller that has finished repeating.")
	}
	d, who := recovery.Repeated{AllCallers: true, Actor: r.user.Actor, Why: why}, "all callers"
	if name := r.field("caller"); name != everyCaller {
		d.CallerID, d.AllCallers, who = name, false, name
	}
	if err = c.Recovery.DeclareRepeated(r.Context(), d); errors.Is(err, recovery.ErrUnknownCaller) {
		return "", errNotFound
	}
	return "New orders of " + who + " now ask the carriers only once before they are bought.", err
}
