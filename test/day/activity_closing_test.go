package day

import (
	"errors"
	"fmt"
	"net/http"
	"time"

	"waybill/simulator"
	"waybill/test/day/record"
)

// closing hands over all callers' labels at two accounts, while they are still buying and voiding.
// The first manifest at each is sent as a worker is killed, and one response is lost.
func closing(a *activity) error {
	if !a.handover {
		return nil
	}
	if err := a.carriers[postal].changeFaults(a.ctx, func(f *simulator.Faults) {
		f.ManifestRules = []simulator.Rule{{Fault: simulator.HangAfterCharge, Count: 1}}
	}); err != nil {
		return err
	}
	for _, account := range []string{postal, courier} {
		for _, at := range []float64{0.44, 0.9} {
			a.at(at, func() error { return a.closeAccount(account, fmt.Sprint(account, ":", at)) })
		}
	}
	return nil
}

// closeAccount creates a manifest for the account's first ship date.
func (a *activity) closeAccount(account, key string) error {
	var ready struct {
		Groups []struct {
			ShipDate string `json:"ship_date"`
		} `json:"groups"`
	}
	if err := a.call(a.ctx, operator, http.MethodGet, "/v1/manifest-groups?callers=all&carrier="+account, nil).decode(&ready); err != nil {
		return err
	}
	if len(ready.Groups) == 0 {
		return fmt.Errorf("%s has no labels for a manifest", account)
	}
	body := map[string]any{"carrier": account, "ship_date": ready.Groups[0].ShipDate}
	return a.manifest(operator, "/v1/manifests?callers=all", key, body, record.Manifest{})
}

// manifest repeats a request until its manifest has finished, and records it together with the expectations in m.
func (a *activity) manifest(caller, path, key string, body any, m record.Manifest) error {
	finished, err := poll(a.ctx, 100*time.Millisecond, patience, func() (bool, error) {
		r := a.call(a.ctx, caller, http.MethodPost, path, body, "Idempotency-Key", key, "Prefer", "wait=10")
		return r.status == http.StatusCreated, r.decode(&m)
	})
	if err != nil || !finished {
		return errors.Join(fmt.Errorf("manifest %s is %s", key, m.State), err)
	}
	a.record(func(d *record.Day) { d.Manifests = append(d.Manifests, m) })
	return nil
}
