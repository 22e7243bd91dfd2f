package objectstore

import (
	"context"
	"fmt"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/promauto"
	"go.uber.org/zap"

	"waybill/internal/monitor"
)

type metrics struct {
	missing prometheus.Counter

	owned, queued, oldest *monitor.Gauge
}

func newMetrics(reg prometheus.Registerer) *metrics {
	with := promauto.With(reg)
	return &metrics{
		missing: with.NewCounter(prometheus.CounterOpts{
			Name: "waybill_documents_missing_total",
			Help: "Reads of a document whose object is missing from object storage or does not match its checksum.",
		}),
		owned: monitor.NewGauge(reg, "waybill_document_store_owned",
			"1 while this database has proved that it owns the store. At 0, nothing is uploaded to it or deleted from it.", "store"),
		queued: monitor.NewGauge(reg, "waybill_document_deletions_queued", "Objects that wait to be deleted from object storage."),
		oldest: monitor.NewGauge(reg, "waybill_oldest_document_deletion_seconds", "Age of the oldest queued deletion of an object."),
	}
}

// ReportMissing counts and logs a document that cannot be served from its object.
func (s *Stores) ReportMissing(err error) {
	s.metrics.missing.Inc()
	s.Logger.Error("a document is missing from object storage", zap.Error(err))
}

// Gauge updates the metrics of the deletion queue. It ignores forgotten stores, and objects that are kept for backups.
func (s *Stores) Gauge(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, checkTimeout)
	defer cancel()
	var queued, oldest float64
	if err := s.DB.QueryRow(ctx, `
		SELECT count(*), coalesce(extract(epoch FROM now() - min(queued_at)), 0) FROM document_deletions AS d
		WHERE d.queued_at <= now() AND NOT EXISTS (SELECT FROM document_stores AS s WHERE s.store_id = d.store_id AND s.forgotten_at IS NOT NULL)`,
	).Scan(&queued, &oldest); err != nil {
		return fmt.Errorf("measuring the deletion queue: %w", err)
	}
	s.metrics.queued.Set(queued)
	s.metrics.oldest.Set(oldest)
	return nil
}
