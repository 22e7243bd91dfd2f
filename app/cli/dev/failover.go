package dev

import (
	"context"
	"net/http"
	"path/filepath"
	"strings"
)

// startDoomedCarrier starts the second simulator, which the failover step kills.
func (s *story) startDoomedCarrier(ctx context.Context) (url string, err error) {
	if url, err = s.stack.startCarrier(ctx, anyPort, filepath.Join(s.stack.dir, "primary.jsonl")); err == nil {
		s.doomed = s.stack.running[len(s.stack.running)-1]
	}
	return url, err
}

func (s *story) failover(ctx context.Context) error {
	s.step("A carrier is down, and the order fails over",
		"The first choice refuses connections, which proves that it sold nothing. Waybill buys from the second.")
	if err := s.stack.killed(s.doomed); err != nil {
		return err
	}
	o := newOrder(918278, 700)
	o.body = strings.Replace(o.body, "{",
		`{"carrier": "primary", "failover": {"alternatives": [{"carrier": "sim", "service": "ground"}]}, `, 1)
	a, err := s.client.submit(ctx, o.key, o.body, 30)
	if err != nil {
		return err
	}
	s.check("status", http.StatusCreated, a.status)
	if a, err = s.client.read(ctx, "/v1/intents/"+decode[label](a).IntentID); err != nil {
		return err
	}
	s.check("bought from", "sim", decode[intent](a).Carrier)
	_, err = s.charged(ctx, decode[intent](a).Reference)
	return err
}
