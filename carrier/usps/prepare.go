package usps

import (
	"context"
	"time"

	"waybill/carrier"
	"waybill/carrier/internal/calendar"
	"waybill/carrier/internal/carrierhttp"
	"waybill/internal/timezone"
)

// Prepare implements [carrier.Preparer]. It gets a free payment authorisation, and returns the mailing date as the remote
// id.
func (a *Adapter) Prepare(ctx context.Context, p carrier.Purchase) carrier.Preparation {
	if _, err := a.authorise(ctx); err != nil {
		return carrier.Preparation{Refusal: carrierhttp.Blocked(err)}
	}
	return carrier.Preparation{RemoteID: a.mailingDate(p.Shipment)}
}

// PrepareOffline implements [carrier.OfflinePreparer]. It succeeds while both tokens are cached.
func (a *Adapter) PrepareOffline(s carrier.Shipment) string {
	if !a.tokens.Cached() || a.payments.kept() == "" {
		return ""
	}
	return a.mailingDate(s)
}

// Reschedule implements [carrier.Rescheduler]. It skips days without a collection, because a SCAN form lists only the
// labels of one mailing date.
func (a *Adapter) Reschedule(s carrier.Shipment) string { return a.mailingDate(s) }

func (a *Adapter) mailingDate(s carrier.Shipment) string { return a.mailingDateAt(a.cfg.Now(), s) }

// mailingDateAt returns the ship date, or the next collection day if that has passed at t. A shipment without
// a ship date is mailed MailingDays after t.
func (a *Adapter) mailingDateAt(t time.Time, s carrier.Shipment) string {
	now := localTime(t, s)
	switch {
	case s.ShipDate == "":
		return now.AddDate(0, 0, a.cfg.MailingDays).Format(time.DateOnly)
	case s.ShipDate < now.Format(time.DateOnly):
		return calendar.Schedule{}.Next(now, "US", new(a.Limits(s)))
	}
	return s.ShipDate
}

func (a *Adapter) now(s carrier.Shipment) time.Time { return localTime(a.cfg.Now(), s) }

// localTime returns t at the warehouse, or in Central Time if a new day has begun there. USPS refuses
// a past mailing date, and is assumed to judge that in Central Time.
func localTime(t time.Time, s carrier.Shipment) time.Time {
	local := timezone.In(t, s.TimeZone)
	if central := timezone.In(local, "America/Chicago"); central.Format(time.DateOnly) > local.Format(time.DateOnly) {
		return central
	}
	return local
}

// isDate tells whether the remote id is one that Prepare made.
func isDate(remoteID string) bool {
	_, err := time.Parse(time.DateOnly, remoteID)
	return err == nil
}

// expired reports whether the purchase's mailing date has passed.
func (a *Adapter) expired(p carrier.Purchase) bool {
	return p.RemoteID < a.now(p.Shipment).Format(time.DateOnly)
}

// codeMailingDate is the code of a purchase that needs another mailing date.
const codeMailingDate = "mailing_date"

// runOut is the result of a purchase whose mailing date is none, or has passed.
func runOut() carrier.Result {
	return carrier.Result{
		Outcome: carrier.NotBought, Renew: true, AboutOrder: true,
		Code: codeMailingDate, Message: "the mailing date has passed",
	}
}
