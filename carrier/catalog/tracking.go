package catalog

import (
	"cmp"
	"errors"
	"time"

	"waybill/carrier"
)

// Tracking is an account's tracking section, with its defaults filled in. The zero value means none.
type Tracking struct {
	DailyRequests   int           `yaml:"daily_requests"`
	FirstCheckAfter time.Duration `yaml:"first_check_after"`
	UnusedAfter     time.Duration `yaml:"unused_after"`
	Horizon         time.Duration `yaml:"horizon"`
	AutoVoidAfter   time.Duration `yaml:"auto_void_after"`
	AutoVoidsPerDay int           `yaml:"auto_voids_per_day"` // Zero leaves the default to the worker.
	Delivery        bool          `yaml:"delivery"`
	Prepaid         bool          `yaml:"prepaid"`
}

const (
	// maxDailyRequests covers 400 labels a second at a carrier that takes one parcel in a request, and fits into an SQL integer.
	maxDailyRequests = 1_000_000_000

	// maxHorizon is how long a tracking number is trusted not to be reused.
	maxHorizon = 90 * 24 * time.Hour

	// minAutoVoid covers a parcel that waits on the dock over a long weekend.
	minAutoVoid = 5 * 24 * time.Hour
)

// trackingSection is the section as it is written. The names of its fields are part of [Identity.Settings].
type trackingSection struct {
	DailyRequests   int           `yaml:"daily_requests"`
	FirstCheckAfter time.Duration `yaml:"first_check_after"`
	UnusedAfter     time.Duration `yaml:"unused_after"`
	Horizon         time.Duration `yaml:"horizon"`
	AutoVoidAfter   time.Duration `yaml:"auto_void_after"`
	Delivery        bool          `yaml:"delivery"`
	Prepaid         bool          `yaml:"prepaid"`

	// AutoVoidsPerDay is a pointer so that 0, which looks as if it stopped automatic voids, can be refused.
	AutoVoidsPerDay *int `yaml:"auto_voids_per_day"`
}

// settings validates the section, which may be nil, for an account.
func (t *trackingSection) settings(account listed) (Tracking, error) {
	if t == nil {
		return Tracking{}, nil
	}
	s := Tracking{
		DailyRequests:   t.DailyRequests,
		FirstCheckAfter: cmp.Or(t.FirstCheckAfter, 12*time.Hour),
		UnusedAfter:     cmp.Or(t.UnusedAfter, 72*time.Hour),
		Horizon:         cmp.Or(t.Horizon, 30*24*time.Hour),
		AutoVoidAfter:   t.AutoVoidAfter,
		Delivery:        t.Delivery,
		Prepaid:         t.Prepaid,
	}
	c := checklist{prefix: "tracking: "}
	tracker, ok := account.carrier.(carrier.Tracker)
	c.require(ok, "an account of kind %s cannot track parcels: remove the section", account.entry.Kind)
	c.require(!ok || tracker.TrackingRules().BatchSize > 0, "this account is not set up for tracking: add its tracking credentials (options.tracking_client_id and tracking_secret_env), or remove the section")
	c.require(s.DailyRequests >= 1 && s.DailyRequests <= maxDailyRequests, "daily_requests: must be from 1 to %d, and has no default", maxDailyRequests)
	c.require(s.FirstCheckAfter >= time.Second && s.FirstCheckAfter <= s.Horizon, "first_check_after: must be from 1s to horizon (%s)", s.Horizon)
	c.require(s.UnusedAfter > 0 && s.UnusedAfter <= s.Horizon, "unused_after: must be positive and at most horizon (%s)", s.Horizon)
	c.require(s.Horizon <= maxHorizon, "horizon: must be at most %s, because carriers reuse tracking numbers", maxHorizon)
	_, follows := account.carrier.(carrier.HistoryTracker)
	c.require(!s.Delivery || !ok || follows, "delivery: an account of kind %s reports only the first scan", account.entry.Kind)
	if t.AutoVoidsPerDay != nil {
		s.AutoVoidsPerDay = *t.AutoVoidsPerDay
		c.require(s.AutoVoidsPerDay >= 1, "auto_voids_per_day: must be at least 1; to stop automatic voids, remove auto_void_after")
	}
	if s.AutoVoidAfter != 0 {
		c.require(s.AutoVoidAfter >= s.UnusedAfter, "auto_void_after: must be at least unused_after (%s)", s.UnusedAfter)
		c.require(s.AutoVoidAfter >= minAutoVoid || !account.isProduction(),
			"auto_void_after: must be at least %s for a production account, because a parcel may wait for its first scan", minAutoVoid)
	}
	return s, errors.Join(c.errs...)
}
