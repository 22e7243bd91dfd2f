package purchase

import (
	"context"
	"time"

	"go.uber.org/zap"

	"waybill/carrier"
	"waybill/internal/fault"
	"waybill/internal/tracing"
	"waybill/outbox/machine"
)

// linkTimeout bounds how long a paid label waits for its document before it is committed without it.
const linkTimeout = 2 * time.Second

// fetchLinked downloads the document that a purchase's response links to, so that it commits with the label.
// That saves a job, a request to the carrier's API and a second version of the label's row. If it fails, the job
// fetches the document. At a blind account nothing may delay the commit, because a crash would lose the label.
func (a *Attempt) fetchLinked(ctx context.Context, l *carrier.Label) {
	fetcher, ok := a.adapter.(carrier.LinkFetcher)
	limit := min(linkTimeout, a.timeLeft()/2)
	if !ok || l.DocumentLink == "" || len(l.Document.Content) > 0 || limit <= 0 || fetcher.Capabilities().Class(0) == carrier.Blind {
		return
	}
	if fault.Point(ctx, "link", "before_send") != nil {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	_, span := tracing.Call(ctx, "carrier document")
	doc, err := fetcher.FetchLink(ctx, l.DocumentLink, l.Document.Format)
	span.Failed(err != nil).End()
	if err != nil {
		a.logger.Info("the document was not downloaded with the purchase; a job will fetch it", zap.Error(err))
		return
	}
	l.Document = doc
}

// fetchForReview does the same for a label of this order that was not accepted, so that its reviewer can see it.
func (a *Attempt) fetchForReview(ctx context.Context, evidence []machine.Evidence) {
	for i, ev := range evidence {
		if l := ev.Label; l != nil && l.DocumentLink != "" && l.Reference == a.Order.Reference {
			evidence[i].Label = a.Order.WithDefaults(l)
			a.fetchLinked(ctx, evidence[i].Label)
		}
	}
}
