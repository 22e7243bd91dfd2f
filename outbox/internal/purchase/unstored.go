package purchase

import (
	"go.uber.org/zap"

	"waybill/carrier"
	"waybill/outbox/internal/dispatch/policy"
)

// codeNotStored takes the place of the carrier's code in the log of an account that is not selling.
const codeNotStored = "label_not_stored"

// reportUnstored reports a label that was bought and could not be stored. inReview is true if its order was sent to
// review instead. The sale then counts against the doubt budget, and so does any such sale at a blind account. At other
// accounts, a repeat or a lookup returns the label again.
func (a *Attempt) reportUnstored(label *carrier.Label, cause error, inReview bool) {
	// The id is logged because a blind carrier may never report it again.
	a.logger.Error("a label that was bought could not be stored: its intent will be in doubt, or find it again",
		zap.String("carrier", a.Order.Carrier), zap.String("carrier_label_id", label.ID), zap.Error(cause))
	a.cfg.Metrics.Unstored.WithLabelValues(a.Order.Carrier).Inc()
	if report := &a.pass.report; report.Verdict == policy.Sold && (inReview || a.pass.Account.blind()) {
		report.Verdict, report.Result.Code = policy.NeedsReview, codeNotStored
	}
}
