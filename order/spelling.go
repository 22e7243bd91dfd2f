package order

import (
	"bytes"
	"crypto/sha256"
	"slices"

	"waybill/carrier/catalog"
)

// A service can be ordered by its name or by its code, and both spellings are the same order. The fingerprint that is
// stored therefore has the code. Whether "ground" is a name or a code depends on the account, however, and the
// default account or an account's kind can change between an order and its retry. A retry is therefore also compared
// in every spelling that another configuration could have given it.

// choices returns the order's own account and service, and then its alternatives. It ignores an overlong list of
// alternatives, which validation refuses.
func (r *labelRequest) choices(defaultCarrier string) []wireChoice {
	all := []wireChoice{{valueOr(r.Carrier, defaultCarrier), value(r.Service)}}
	if r.Failover != nil && len(r.Failover.Alternatives) <= maxAlternatives {
		all = append(all, r.Failover.Alternatives...)
	}
	return all
}

// fingerprintWith returns the fingerprint that the order has with the services of the given choices.
func (r *labelRequest) fingerprintWith(choices []wireChoice) [sha256.Size]byte {
	respelled := *r
	respelled.Service = &choices[0].Service
	if len(choices) > 1 {
		respelled.Failover = &wireFailover{Alternatives: choices[1:], Strategy: r.Failover.Strategy}
	}
	return respelled.fingerprint()
}

// storedFingerprint returns the fingerprint in which each service name is replaced by its code at the account.
func (r *labelRequest) storedFingerprint(carriers *catalog.Catalog) [sha256.Size]byte {
	choices := r.choices(carriers.DefaultCarrier)
	for i, c := range choices {
		choices[i].Service = carriers.ServiceCode(c.Carrier, c.Service)
	}
	return r.fingerprintWith(choices)
}

// spellings implements [accept.Equivalents] for an order as it was sent.
type spellings struct{ order *labelRequest }

// Includes tries each service that is a name at some kind of carrier both as it was sent and as its code. With five
// choices, that makes at most 32 spellings.
func (s spellings) Includes(fingerprint []byte) bool {
	all := [][]wireChoice{s.order.choices("")}
	for i, c := range all[0] {
		if code, named := catalog.NamedServiceCode(c.Service); named {
			for _, spelling := range slices.Clone(all) {
				spelling = slices.Clone(spelling)
				spelling[i].Service = code
				all = append(all, spelling)
			}
		}
	}
	return slices.ContainsFunc(all, func(choices []wireChoice) bool {
		hash := s.order.fingerprintWith(choices)
		return bytes.Equal(hash[:], fingerprint)
	})
}
