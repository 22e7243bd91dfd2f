package day

import (
	"errors"
	"fmt"
	"net/http"
	"time"

	"waybill/carrier/sim/simserver"
	"waybill/test/day/record"
)

// closing hands over all callers' labels at two accounts, while they are still buying and voiding.
// The first manifest at each is sent as a worker is killed, and one response is lost.
func closing(a *activity) error {
	if !a.handover {
		return nil
	}
	if err := a.carriers[postal].changeFaults(a.ctx, func(f *simserver.Faults) {
		f.ManifestRules = []simserver.Rule{{Fault: simserver.HangAfterCharge, Count: 1}}
	}); err != nil {
		return err
	}
	for _, account := range []string{postal, courier} {
		for _, at := range []float64{0.44, 0.9} {
			a.at(at, func() error {
				body := map[string]any{"carrier": account, "ship_date": time.Now().UTC().Format(time.DateOnly)}
				return a.manifest(operator, "/v1/manifests?callers=all", fmt.Sprint(account, ":", at), body, record.Manifest{})
			})
		}
	}
	return nil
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
