package easyship

import (
	"context"
	"fmt"
	"net/http"
)

// Probe implements [waybill/carrier.Prober]: it looks up a reference that nobody has.
func (a *Adapter) Probe(ctx context.Context) error {
	answer, err := a.list(ctx, "PROBE", 1)
	if err != nil {
		return fmt.Errorf("asking the carrier: %w", err)
	}
	if answer.Status != http.StatusOK {
		return answer.ProbeError()
	}
	if _, _, err := readPage(answer); err != nil {
		return fmt.Errorf("asking the carrier: %w", err)
	}
	return nil
}
