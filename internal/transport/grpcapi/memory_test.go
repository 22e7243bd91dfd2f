package grpcapi

import (
	"fmt"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"golang.org/x/sync/errgroup"

	"waybill/internal/contract/strictjson"
	"waybill/internal/transport/grpcapi/waybillv1"
)

// Each batch needs most of the memory for large bodies, and no worker ends its wait.
func TestWaitingBatchesHoldNoMemory(t *testing.T) {
	t.Parallel()
	r := setup(t)
	var batches errgroup.Group
	for i := range 3 {
		req := r.request(fmt.Sprint(i))
		batches.Go(func() error {
			_, err := r.BatchCreateLabels(r.ctx(), &waybillv1.BatchCreateLabelsRequest{Orders: []*waybillv1.BatchOrder{
				{RequestId: req.GetRequestId(), Order: req.GetOrder()},
				{RequestId: "large", Order: &waybillv1.Order{Shop: strings.Repeat("x", 3<<20), References: make([]string, 200_000)}},
			}})
			return err
		})
	}
	batches.Go(func() error {
		r.post(r.httpURL+"/v1/labels/batch", `{"orders": [{"idempotency_key": "http", "order": {"order_id": "h", "parcel_no": 1, `+
			`"service": "ground", "weight_g": 900, `+recipient+`}}]}`+strings.Repeat(" ", 4_000_000), "Prefer", "wait=30")
		return nil
	})
	require.Eventually(t, func() bool { return len(r.core.Waiting) == 4 }, testTimeout, 10*time.Millisecond)
	r.accept(r.request("small"))
	r.stop()
	require.NoError(t, batches.Wait())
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
