package objectstore

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"go.uber.org/zap"

	"waybill/storage/lineage"
)

// MaintainEvery is how often a worker calls [Stores.Maintain].
const MaintainEvery = 2 * time.Second

// permit is a process's latest knowledge of whether it may upload to the configured store.
type permit struct {
	id     int32
	state  State
	readAt time.Time
	until  time.Time
}

// Maintain advances the marker of every store that is due, and renews the process's permit to upload.
func (s *Stores) Maintain(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, 2*checkTimeout)
	defer cancel()
	if err := s.register(ctx); err != nil {
		return err
	}
	records, err := s.records(ctx)
	if err != nil {
		return err
	}
	if s.Configured() && !slices.ContainsFunc(records, func(r record) bool { return r.location == s.location }) {
		s.registered.Store(false) // A restore or a take-over has removed the row.
	}
	if len(records) == 0 && !s.Configured() {
		s.reportAll(nil, "", nil)
		return nil
	}
	err = InParallel(records, func(r record) error {
		if _, err := s.prove(ctx, r, advanceEvery); !errors.Is(err, errBusy) {
			return err
		}
		return nil
	})
	return errors.Join(err, s.renew(ctx, err))
}

// renew reads the state of every store, whichever process has checked it. checkErr is the result of this process's checks.
func (s *Stores) renew(ctx context.Context, checkErr error) error {
	readAt := s.Now()
	question, err := lineage.Question(ctx, s.DB)
	if err != nil {
		return err
	}
	records, err := s.records(ctx)
	if err != nil {
		return err
	}
	p := &permit{state: Unchecked, readAt: readAt}
	s.reportAll(records, question, checkErr)
	for _, r := range records {
		if r.location == s.location {
			p.id, p.state, p.until = r.id, r.standing(question), readAt.Add(proofLasts-r.current.now.Sub(r.checkedAt))
		}
	}
	s.permit.Store(p)
	return nil
}

func (s *Stores) reportAll(records []record, question string, checkErr error) {
	for _, r := range records {
		s.report(r.location, r.standing(question), checkErr)
	}
	for location := range s.logged.Range {
		if !slices.ContainsFunc(records, func(r record) bool { return r.location == location }) {
			s.logged.Delete(location)
			s.metrics.owned.DeleteLabelValues(location.(string))
		}
	}
}

// report exports a store's state, and logs it if it has changed.
func (s *Stores) report(location string, state State, checkErr error) {
	s.metrics.owned.SetBool(state == Owner, location)
	if last, _ := s.logged.Swap(location, state); last == state {
		return
	}
	meaning, remedy := state.Explain()
	logger := s.Logger.With(zap.String("store", location), zap.String("state", string(state)))
	switch {
	case state == Owner || state.Temporary():
		logger.Info(meaning)
	default:
		logger.Error("uploads and deletions are stopped: "+meaning, zap.String("remedy", remedy), zap.Error(checkErr))
	}
}

// permitted returns the id of the configured store if this process may upload to it. It makes no request.
func (s *Stores) permitted() (int32, error) {
	p := s.permit.Load()
	if p == nil || p.state == Owner && s.Now().After(p.until) {
		return 0, Unchecked.err()
	}
	return p.id, p.state.err()
}

// Owned returns the id of the configured store if this database owns it. It calls Maintain unless
// that has just happened, so it also works in a process that has no loop for it.
func (s *Stores) Owned(ctx context.Context) (int32, error) {
	if p := s.permit.Load(); p == nil || s.Now().Sub(p.readAt) > advanceEvery {
		if err := s.Maintain(ctx); err != nil {
			if id, denied := s.permitted(); denied == nil {
				return id, nil // The error concerns an earlier store.
			}
			return 0, err
		}
	}
	return s.permitted()
}

// AwaitOwned returns nil once this database owns the configured store. It waits out a watch.
func (s *Stores) AwaitOwned(ctx context.Context) error {
	for range 2 * watchFor / MaintainEvery {
		s.permit.Store(nil)
		_, err := s.Owned(ctx)
		if denied, ok := errors.AsType[notOwner](err); !ok || !denied.state.Temporary() {
			return err
		}
		if err := s.Wait(ctx, MaintainEvery); err != nil {
			return err
		}
	}
	return fmt.Errorf("gave up after %s: %w", 2*watchFor, Watching.err())
}
