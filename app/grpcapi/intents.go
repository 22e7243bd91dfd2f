package grpcapi

import (
	"context"
	"fmt"
	"uuid"

	"waybill/app/apicore"
	"waybill/app/grpcapi/waybillv1"
	"waybill/outbox/query"
	"waybill/outbox/strictjson"
)

func (s *server) getIntent(ctx context.Context, c *call, req *waybillv1.GetIntentRequest) (*waybillv1.GetIntentResponse, error) {
	found, err := s.findIntent(ctx, c.Caller.ID, req)
	if err != nil {
		return nil, fmt.Errorf("reading a label intent: %w", err)
	}
	c.Intent = found.ID
	entries, err := s.Outbox.Timeline(ctx, c.Caller.ID, found.ID)
	if err != nil {
		return nil, fmt.Errorf("reading the timeline of label intent %s: %w", found.ID, err)
	}
	body := apicore.NewIntentBody(found)
	for _, e := range entries {
		body.Timeline = append(body.Timeline, apicore.NewEventBody(e))
	}
	intent, err := fromBody(body, new(waybillv1.Intent))
	return &waybillv1.GetIntentResponse{Intent: intent}, err
}

func (s *server) findIntent(ctx context.Context, callerID string, req *waybillv1.GetIntentRequest) (query.Intent, error) {
	if req.GetRequestId() != "" {
		key, err := parseKey(req.GetRequestId())
		if err != nil {
			return query.Intent{}, err
		}
		return s.Outbox.IntentByKey(ctx, callerID, key)
	}
	id, err := parseID("intent_id", req.GetIntentId())
	if err != nil {
		return query.Intent{}, err
	}
	return s.Outbox.Intent(ctx, callerID, id)
}

func (s *server) getOrder(ctx context.Context, c *call, req *waybillv1.GetOrderRequest) (_ *waybillv1.GetOrderResponse, err error) {
	if c.Intent, err = parseID("intent_id", req.GetIntentId()); err != nil {
		return nil, err
	}
	stored, err := s.Orders.Stored(ctx, c.Caller.ID, c.Intent)
	if err != nil {
		return nil, err
	}
	return fromBody(stored, new(waybillv1.GetOrderResponse))
}

func (s *server) cancelIntent(ctx context.Context, c *call, req *waybillv1.CancelIntentRequest) (_ *waybillv1.CancelIntentResponse, err error) {
	if c.Intent, err = parseID("intent_id", req.GetIntentId()); err != nil {
		return nil, err
	}
	cancelled, err := s.Orders.Cancel(apicore.Audited(ctx, c.Caller), query.Scope{CallerID: c.Caller.ID}, c.Intent, c.Caller.ID)
	if err != nil {
		return nil, fmt.Errorf("cancelling label intent %s: %w", c.Intent, err)
	}
	intent, err := fromBody(apicore.NewIntentBody(cancelled), new(waybillv1.Intent))
	return &waybillv1.CancelIntentResponse{Intent: intent}, err
}

// parseID reads a required id field.
func parseID(field, text string) (uuid.UUID, error) {
	if text == "" {
		return uuid.Nil(), strictjson.Invalid("/"+field, "is required")
	}
	return apicore.ParseID(field, text)
}
