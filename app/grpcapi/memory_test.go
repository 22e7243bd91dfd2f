package grpcapi

import (
	"fmt"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"golang.org/x/sync/errgroup"

	"waybill/app/grpcapi/waybillv1"
	"waybill/outbox/strictjson"
)

// Each batch needs most of the memory for large bodies, so the second is decoded only if the first holds none while it waits.
func TestWaitingBatchesHoldNoMemory(t *testing.T) {
	t.Parallel()
	overGRPC := func(r *rig, id string) error {
		req := r.request(id)
		// Without a request id, the large order is refused before its conversion to JSON. Under the race detector,
		// that conversion takes much of the 30 seconds for which the first batch waits.
		_, err := r.BatchCreateLabels(r.ctx(), &waybillv1.BatchCreateLabelsRequest{Orders: []*waybillv1.BatchOrder{
			{RequestId: req.GetRequestId(), Order: req.GetOrder()},
			{Order: &waybillv1.Order{Shop: strings.Repeat("x", 3<<20), References: make([]string, 200_000)}},
		}})
		return err
	}
	overHTTP := func(r *rig, id string) error {
		r.post(r.httpURL+"/v1/labels/batch", `{"orders": [{"idempotency_key": "http", "order": {"order_id": "`+id+`", "parcel_no": 1, `+
			`"service": "ground", "weight_g": 900, `+recipient+`}}]}`+strings.Repeat(" ", 4_000_000), "Prefer", "wait=30")
		return nil
	}
	type sender = func(r *rig, id string) error
	for _, first := range []sender{overGRPC, overHTTP} {
		r := setup(t)
		var batches errgroup.Group
		for i, send := range []sender{first, overGRPC} {
			batches.Go(func() error { return send(r, fmt.Sprint(i)) })
			require.Eventually(t, func() bool { return len(r.core.Waiting) == i+1 }, testTimeout, 10*time.Millisecond)
		}
		r.accept(r.request("small"))
		r.stop()
		require.NoError(t, batches.Wait())
	}
}

// An order whose list is decoded only in part must never be accepted.
func TestListsThatAreCutShortAreRefused(t *testing.T) {
	t.Parallel()
	r := setup(t)
	list := func(element string) string {
		return "[" + strings.Repeat(element+",", strictjson.MaxObjects) + element + "]"
	}
	const item = `{"description": "Mug", "quantity": 1, "unit_value_cents": 100, "net_weight_g": 1, "origin": "US", "hs_code": "691200"}`
	const customs = `"weight_g": 900, "customs": {"contents": "merchandise", "currency": "USD", `
	for pointer, fields := range map[string]string{
		"/pieces":                `"pieces": ` + list(`{"weight_g": 1}`),
		"/failover/alternatives": `"weight_g": 900, "failover": {"alternatives": ` + list(`{"service": "express"}`) + `}`,
		"/customs/items":         customs + `"items": ` + list(item) + `}`,
		"/customs/tax_ids":       customs + `"items": [` + item + `], "tax_ids": ` + list(`{"party": "sender", "type": "vat", "number": "1", "country": "DE"}`) + `}`,
	} {
		code, res := r.post(r.httpURL+"/v1/labels", `{"order_id": "1", "parcel_no": 1, "service": "ground", `+fields+
			`, "ship_to": {"name": "Ada Jones", "street1": "Ring 1", "city": "Bonn", "postal_code": "53111", "country": "DE", "phone": "+49228123456"}}`,
			"Idempotency-Key", "label:1")
		require.Equal(t, http.StatusBadRequest, code)
		require.Contains(t, fmt.Sprint(res["errors"]), "pointer:"+pointer)
	}
}
