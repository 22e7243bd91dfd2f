package grpcapi

import (
	"cmp"
	"context"
	"fmt"
	"uuid"

	"waybill/app/apicore"
	"waybill/app/grpcapi/waybillv1"
	"waybill/outbox/query"
	"waybill/outbox/revise"
)

func (s *server) getLabel(ctx context.Context, c *call, req *waybillv1.GetLabelRequest) (*waybillv1.GetLabelResponse, error) {
	id, err := parseID("label_id", req.GetLabelId())
	if err != nil {
		return nil, err
	}
	label, err := s.Outbox.Label(ctx, c.Caller.ID, id)
	if err != nil {
		return nil, fmt.Errorf("reading label %s: %w", id, err)
	}
	return &waybillv1.GetLabelResponse{Label: fromJSON(s.LabelBody(c.Caller.ID, label), new(waybillv1.Label))}, nil
}

func (s *server) voidLabel(ctx context.Context, c *call, req *waybillv1.VoidLabelRequest) (*waybillv1.VoidLabelResponse, error) {
	id, err := parseID("label_id", req.GetLabelId())
	if err != nil {
		return nil, err
	}
	label, err := s.Orders.Revise(apicore.Audited(ctx, c.Caller), query.Scope{CallerID: c.Caller.ID}, id, revise.Change{Void: true}, nil)
	if err != nil {
		return nil, fmt.Errorf("voiding label %s: %w", id, err)
	}
	return &waybillv1.VoidLabelResponse{Label: fromJSON(s.LabelBody(c.Caller.ID, label), new(waybillv1.Label))}, nil
}

func (s *server) getDocument(ctx context.Context, c *call, req *waybillv1.GetDocumentRequest) (*waybillv1.GetDocumentResponse, error) {
	id, err := parseID("label_id", req.GetLabelId())
	if err != nil {
		return nil, err
	}
	found, err := s.Download(ctx, c.Caller.ID, id, int(cmp.Or(req.GetPieceNo(), 1)))
	if err != nil {
		return nil, fmt.Errorf("reading the document of label %s: %w", id, err)
	}
	res := &waybillv1.GetDocumentResponse{Document: &waybillv1.Document{Content: found.Content, ContentType: found.Format.ContentType()}}
	if req.GetWithForms() {
		if err := s.addForms(ctx, res, c.Caller.ID, id); err != nil {
			return nil, fmt.Errorf("reading the forms of label %s: %w", id, err)
		}
	}
	return res, nil
}

func (s *server) addForms(ctx context.Context, res *waybillv1.GetDocumentResponse, callerID string, id uuid.UUID) error {
	files, err := s.Outbox.Documents.Forms(ctx, callerID, id)
	if err != nil {
		return err
	}
	for _, f := range files {
		form, err := s.Outbox.Documents.Form(ctx, callerID, id, f.No)
		if err != nil {
			return err
		}
		list := &res.OtherForms
		if f.ReadyToPrint() {
			list = &res.Forms
		}
		*list = append(*list, &waybillv1.Document{
			Content: form.Content, ContentType: form.Format.ContentType(), Kind: f.Kind,
			Copies: int32(f.Copies), //nolint:gosec // The column is a smallint.
		})
	}
	return nil
}
