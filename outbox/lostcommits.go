package outbox

import (
	"context"
	"sync"
	"time"

	"github.com/jackc/pgx/v5"
	"go.uber.org/zap"

	"waybill/internal/loop"
	"waybill/internal/monitor"
	"waybill/storage/lineage"
)

// CheckCommits looks for signs that the database is a copy or has lost commits. If it finds one, no job
// calls a carrier until a recovery begins or is dismissed, unless a witness refutes the sign. See [Config.DetectLostCommits].
func (o *Outbox) CheckCommits(ctx context.Context) error {
	known := o.lineage.Reason()
	reason, err := o.lineage.Check(ctx)
	if lost := o.lineage.Lost(); err == nil || lost {
		o.cfg.Metrics.lostCommits.SetBool(lost)
	}
	switch {
	case err != nil, reason == known:
	case lineage.Temporary(reason):
		o.cfg.Logger.Info("purchases wait for a witness", zap.String("reason", reason))
	case reason != "":
		o.cfg.Logger.Error("the database may be a copy or may have lost commits; purchases, voids, webhooks and deletions wait",
			zap.String("reason", reason), zap.Stringer("remedy", lineage.RemedyFor(reason)))
	default:
		o.cfg.Logger.Info("the database server has been accepted; purchases continue")
	}
	return err
}

// startWitnessing starts the background work of a witness, including the heartbeats of [Config.WitnessCommits].
// Call stop after the process's last commit.
func (o *Outbox) startWitnessing(ctx context.Context) (stop func(context.Context)) {
	ctx, cancel := context.WithCancel(ctx)
	var beating sync.WaitGroup
	if o.cfg.WitnessCommits || o.cfg.DetectLostCommits {
		beating.Go(func() { o.txn.Witness.WatchForPauses(ctx, o.cfg.Now) })
	}
	if o.cfg.WitnessCommits {
		beating.Go(func() {
			log := monitor.NewLog(o.cfg.Logger, "the heartbeat failed; trying again", "the heartbeat works again")
			loop.Run(ctx, func() time.Duration {
				if err := o.lineage.Beat(ctx); ctx.Err() == nil {
					log.Report(err)
				}
				return lineage.HeartbeatEvery
			})
		})
	}
	return func(ctx context.Context) {
		cancel()
		beating.Wait()
		o.lineage.Leave(ctx)
	}
}

// Inert reports whether nothing outside the database may be changed, because CheckCommits has not
// verified the server. It is always false without [Config.DetectLostCommits].
func (o *Outbox) Inert() bool { return o.cfg.DetectLostCommits && !o.lineage.Verified() }

// requireLineage fails if lost commits are being detected and the server has not been verified.
func (o *Outbox) requireLineage(ctx context.Context, tx pgx.Tx) error {
	if !o.cfg.DetectLostCommits {
		return nil
	}
	return o.lineage.Require(ctx, tx)
}

// queueRequireLineage is [Outbox.requireLineage] as a statement of a batch.
func (o *Outbox) queueRequireLineage(batch *pgx.Batch) {
	if o.cfg.DetectLostCommits {
		o.lineage.QueueRequire(batch)
	}
}
