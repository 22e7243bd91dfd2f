package main

import (
	"encoding/json/v2"
	"fmt"
	"net/http"
	"slices"
	"time"
)

// carrierRequest is one request that the carrier stand-in served for a packer's order.
type carrierRequest struct {
	Arrived, Answered time.Time
	Purchase          bool
}

// askCarrier reads one of the stand-in's reports.
func (s *stack) askCarrier(path string, report any) error {
	_, body, err := fetch(s.run.ctx, http.DefaultClient, http.MethodGet, s.control+path, nil, nil)
	if err == nil {
		err = json.Unmarshal(body, report)
	}
	if err != nil {
		return fmt.Errorf("reading %s of the carrier stand-in: %w", path, err)
	}
	return nil
}

// addCarrierRequests fills in each parcel's requests. It fails unless each parcel was purchased exactly once.
func (s *stack) addCarrierRequests(parcels []parcel) error {
	var byOrder map[int64][]carrierRequest
	if err := s.askCarrier("/requests", &byOrder); err != nil {
		return err
	}
	for i := range parcels {
		p := &parcels[i]
		p.requests = byOrder[p.order]
		slices.SortFunc(p.requests, func(a, b carrierRequest) int { return a.Arrived.Compare(b.Arrived) })
		purchases := 0
		for _, r := range p.requests {
			if r.Purchase {
				purchases++
			}
		}
		if purchases != 1 {
			return fmt.Errorf("the carrier sold %d labels for order %d instead of one", purchases, p.order)
		}
	}
	return nil
}
