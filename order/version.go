package order

import (
	"context"
	"errors"
	"fmt"

	"waybill/outbox/accept"
	"waybill/outbox/machine"
	"waybill/outbox/problem"
	"waybill/outbox/query"
	"waybill/outbox/stop"
)

// checkVersion refuses a reprint unless the caller's previous version has finished or is cancelled.
func (s *Service) checkVersion(ctx context.Context, submission accept.Submission) error {
	err := s.Outbox.Orders.MayOrder(ctx, submission)
	if !errors.Is(err, accept.ErrVersionConflict) {
		return err
	}
	callerID, parcel := submission.CallerID, submission.Parcel
	switch state, err := s.Outbox.Stops.Read(ctx, stop.Order{CallerID: callerID, Parcel: parcel}); {
	case err != nil:
		return err
	case state.Stopped && !submission.Shipment.Return: // The advice below would not help.
		return errStopped()
	}
	previous := parcel.LabelVersion - 1
	filter := query.IntentFilter{Shop: parcel.Shop, Order: parcel.Order()}
	for page, more := (query.Page{Limit: 500}), true; more; {
		var intents []query.Intent
		if intents, more, err = s.Outbox.Intents(ctx, callerID, filter, page); err != nil {
			return fmt.Errorf("reading the previous version: %w", err)
		}
		for _, i := range intents {
			page.After = i.ID
			if i.Parcel.ParcelNo != parcel.ParcelNo || i.Parcel.LabelVersion != previous {
				continue
			}
			switch {
			case i.CancelRequested && !i.State.Final():
				if err := s.Outbox.Orders.MayOrder(ctx, submission); !errors.Is(err, accept.ErrVersionConflict) {
					return err // It was cancelled since the first check.
				}
				return problem.Refuse(problem.LabelVersionConflict, fmt.Sprintf(
					"Version %d is cancelled, but its label may have been printed before a database restore. Wait for it to finish.", previous))
			case i.State == machine.Pending:
				return problem.Refuse(problem.LabelVersionConflict,
					fmt.Sprintf("Version %d is still pending. Wait for it to finish, or cancel it.", previous))
			case i.State == machine.InDoubt:
				return problem.Refuse(problem.LabelVersionConflict,
					fmt.Sprintf("Version %d is in doubt. Wait until it is settled, or cancel it and accept that the carrier may charge for both versions.", previous))
			default:
				return nil // It finished since MayOrder.
			}
		}
	}
	// The text must not reveal whether another caller has ordered the parcel.
	return problem.Refuse(problem.LabelVersionConflict, fmt.Sprintf(
		"You have not ordered version %d. Order it first. If that returns parcel_already_labelled without an intent_id, "+
			"another caller owns the parcel: ask that caller or an operator.", previous))
}
