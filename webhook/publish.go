package webhook

import (
	"context"
	"errors"
	"slices"
	"sync"
	"time"
	"uuid"

	"go.uber.org/zap"

	"waybill/internal/kafka"
	"waybill/internal/loop"
	"waybill/internal/monitor"
	"waybill/internal/tracing"
)

const (
	// topicPoll is how often a worker looks for topics with due events.
	topicPoll = 100 * time.Millisecond

	// topicBatch is the most events in flight per topic. At 200 ms per batch, that is 5,000 per second.
	topicBatch = 1000

	// topicRetries is the most retries of rejected events in one batch. A broker rejects a partition's other records
	// with each of them, so each costs up to two further requests that the batch's new events must wait for.
	topicRetries = 16

	// topicLease is how long a dead worker's batch blocks its topic. A waiting worker renews it every renewEvery.
	topicLease = 30 * time.Second
	renewEvery = 10 * time.Second

	// longestHold is how long the lease is renewed. After that, a worker that can reach the brokers takes over.
	longestHold = 5 * time.Minute

	// trustFor is how long after an acknowledgement a worker takes events without checking the topic first.
	trustFor = 5 * time.Second

	// longestTopicRest is the longest pause after a failure.
	longestTopicRest = 10 * time.Second

	// checkTimeout bounds the check of a topic, and storeTimeout each database statement.
	checkTimeout = 10 * time.Second
	storeTimeout = 10 * time.Second

	// stopGrace is how long a stopping worker waits for acknowledgements.
	stopGrace = 2 * time.Second
)

// Publish delivers the events of Kafka endpoints until ctx ends.
//
// It polls and uses no River job. Any worker may fetch a job, including one without brokers, and a batch whose
// acknowledgement is lost must stay with its producer for longer than a job may run.
func (s *Sender) Publish(ctx context.Context, client *kafka.Client) {
	var running sync.WaitGroup
	publishers := map[uuid.UUID]*publisher{}
	log := monitor.NewLog(s.cfg.Logger, "cannot look for Kafka events", "looking for Kafka events again")
	loop.Run(ctx, func() time.Duration {
		pause := topicPoll
		due, err := s.dueTopics(ctx)
		if ctx.Err() == nil {
			log.Report(err)
		}
		if err != nil {
			pause = longestTopicRest / 2
		}
		for _, e := range due {
			if publishers[e.ID] == nil {
				publishers[e.ID] = s.newPublisher(client, e)
			}
			if p := publishers[e.ID]; p.busy.TryLock() {
				running.Go(func() {
					defer p.busy.Unlock()
					p.drain(ctx)
				})
			}
		}
		return pause
	})
	closeAll := func() {
		for _, p := range publishers {
			p.producer.Close()
		}
	}
	abandon := time.AfterFunc(stopGrace, closeAll)
	running.Wait()
	abandon.Stop()
	closeAll()
}

// publisher delivers one Kafka endpoint's events from one worker. Its failures and pauses are the worker's own,
// so a worker with wrong credentials does not suspend the others.
type publisher struct {
	*Sender

	kafka      *kafka.Client
	producer   *kafka.Producer
	to         Endpoint
	logger     *zap.Logger
	status     *monitor.Log
	renewEvery time.Duration

	busy     sync.Mutex // held while draining
	failures int        // in a row
	acked    time.Time  // of the last successful batch
}

func (s *Sender) newPublisher(client *kafka.Client, e Endpoint) *publisher {
	logger := s.cfg.Logger.With(zap.Stringer("endpoint_id", e.ID))
	return &publisher{
		Sender: s, kafka: client, producer: client.Producer(e.Topic()), to: e,
		logger: logger, renewEvery: renewEvery,
		status: monitor.NewLog(logger, "Kafka events will be published again", "publishing to Kafka works again"),
	}
}

// drain publishes batches until one is not full. After a failure, it pauses before it returns.
func (p *publisher) drain(ctx context.Context) {
	for more := true; more && ctx.Err() == nil; {
		var err error
		if more, err = p.publishBatch(ctx); ctx.Err() != nil {
			return
		}
		p.status.Report(err)
		if err != nil {
			_ = loop.Sleep(ctx, loop.Doubling(longestTopicRest).Delay(p.failures)) // The loop's condition checks ctx.
			p.failures++
		}
	}
}

// publishBatch publishes the oldest events, and reports whether there may be more.
func (p *publisher) publishBatch(ctx context.Context) (more bool, err error) {
	// Taking events during an outage would only lease them, and leave a copy in this worker's producer.
	if began := p.cfg.Now(); p.failures > 0 || began.Sub(p.acked) > trustFor {
		check, cancel := context.WithTimeout(ctx, checkTimeout)
		defer cancel()
		if err := p.kafka.CheckTopic(check, p.to.Topic()); err != nil {
			return false, p.fail(ctx, began, err)
		}
	}
	if p.held() {
		return false, nil
	}
	most := topicBatch
	if p.failures > 0 {
		most = 1
	}
	// A stopping worker must still learn whether its lease was committed, and store the acknowledgements.
	ctx = context.WithoutCancel(ctx)
	due, err := p.takeInOrder(ctx, p.to.ID, most)
	if err != nil || len(due) == 0 {
		return false, err
	}
	tries, err := p.produce(ctx, due)
	if err != nil {
		return false, err
	}
	if err := p.settle(ctx, tries); err != nil {
		return false, err
	}
	p.failures, p.acked = 0, p.cfg.Now()
	return len(due) >= most || slices.ContainsFunc(due, func(d delivery) bool { return d.failures > 0 }), nil
}

// produce publishes a batch and waits for the result of every event.
func (p *publisher) produce(ctx context.Context, due []delivery) ([]try, error) {
	began := p.cfg.Now()
	records, spans := make([]kafka.Record, len(due)), make([]tracing.Span, len(due))
	for i, d := range due {
		traced, span := tracing.Call(tracing.Resume(ctx, d.traceParent), "kafka")
		record, err := cloudEvent(d, p.to.CallerID, tracing.Parent(traced))
		if err != nil {
			return nil, err
		}
		records[i], spans[i] = record, span
	}
	results := make(chan []error, 1)
	go func() { results <- p.producer.Publish(records) }()
	errs := p.await(ctx, results, due, began)

	tries := make([]try, len(due))
	for i, d := range due {
		tries[i] = p.observe(d, began, errs[i])
		spans[i].Failed(errs[i] != nil).End("waybill.event", d.event.Type)
	}
	return tries, nil
}

// await keeps a batch leased, and the outage visible, until its results arrive. The worker takes no other batch
// of the topic meanwhile, so it never holds a second copy of an event.
func (p *publisher) await(ctx context.Context, results <-chan []error, due []delivery, began time.Time) []error {
	for {
		select {
		case errs := <-results:
			return errs
		case <-time.After(p.renewEvery):
		}
		var err error
		if p.cfg.Now().Sub(began) < longestHold {
			err = p.renew(ctx, p.to.ID, due)
		}
		p.logger.Warn("waiting for Kafka's acknowledgement", zap.Error(errors.Join(err, p.fail(ctx, began, context.DeadlineExceeded))))
	}
}

// settle stores the results of a batch. It returns an error if the topic failed, but not for a rejected record.
func (p *publisher) settle(ctx context.Context, tries []try) error {
	ctx, cancel := context.WithTimeout(ctx, storeTimeout)
	defer cancel()
	var failure error
	for _, t := range tries {
		if t.answer.keepsPlace {
			failure = errors.New(t.answer.reason)
		} else if t.answer.outcome != accepted {
			p.logger.Warn("Kafka rejected an event", zap.Stringer("event_id", t.eventID), zap.String("reason", t.answer.reason))
		}
	}
	return errors.Join(failure, p.record(ctx, p.to.ID, tries), p.countFailure(ctx, p.to.ID, failure != nil))
}

// fail logs a failure of the whole topic with its oldest event, and returns it without the brokers' addresses.
func (p *publisher) fail(ctx context.Context, began time.Time, cause error) error {
	if ctx.Err() != nil {
		return ctx.Err()
	}
	ctx, cancel := context.WithTimeout(ctx, storeTimeout)
	defer cancel()
	t := p.observe(delivery{}, began, cause)
	return errors.Join(errors.New(t.answer.reason), p.logWithOldest(ctx, p.to.ID, t), p.countFailure(ctx, p.to.ID, true))
}

// observe converts the producer's result to a try, and adds it to the metrics.
func (p *publisher) observe(d delivery, began time.Time, err error) try {
	a := answer{outcome: accepted}
	if err != nil {
		a = answer{outcome: unreachable, reason: kafka.Reason(err), keepsPlace: !kafka.Rejected(err)}
	}
	switch {
	case kafka.Refused(err):
		a.outcome = refused
	case kafka.TimedOut(err):
		a.outcome = timedOut
	}
	took := p.cfg.Now().Sub(began)
	p.metrics.sent.WithLabelValues(string(a.outcome)).Observe(took.Seconds())
	return try{delivery: d, answer: a, began: began, took: took}
}
