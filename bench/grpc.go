package main

import (
	"context"
	"fmt"
	"net/http"
	"sync/atomic"
	"time"

	"golang.org/x/sync/errgroup"
	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/credentials/insecure"
	"google.golang.org/grpc/metadata"
	"google.golang.org/grpc/status"

	"waybill/internal/transport/grpcapi/waybillv1"
)

// sender sends order n, and reports whether it was stored. A refusal for lack of capacity is not an error.
type sender func(ctx context.Context, n int64) (stored bool, err error)

// grpc compares how fast the two APIs accept orders from Go's stock clients. No worker runs.
func (r *run) grpc() error {
	return r.on("grpc", nil, func(s *stack) error {
		if err := s.startAPI(map[string]string{"WAYBILL_GRPC_ADDR": "127.0.0.1:0"}); err != nil {
			return err
		}
		conn, err := grpc.NewClient(s.api.GRPCAddr, grpc.WithTransportCredentials(insecure.NewCredentials()))
		if err != nil {
			return err
		}
		defer func() { _ = conn.Close() }()
		senders := []sender{s.httpSender(), s.grpcSender(waybillv1.NewLabelServiceClient(conn))}
		var rate, cpu [2]float64
		// The first two bursts warm up. The order of the others cancels the growth of the tables.
		const bursts = 4
		for i, which := range []int{0, 1, 0, 1, 1, 0, 1, 0, 0, 1} {
			perSecond, apiMS, err := s.acceptBurst(senders[which], r.settings.Duration/bursts)
			if err != nil {
				return err
			}
			if i >= len(senders) {
				rate[which], cpu[which] = rate[which]+perSecond/bursts, cpu[which]+apiMS/bursts
			}
		}
		r.report.add(
			figure{What: "accepted over HTTP", Value: rate[0], Unit: "/s"},
			figure{What: "accepted over gRPC, ratio to HTTP", Value: rate[1] / rate[0], AtLeast: 0.9},
			figure{What: "CPU of the API per order over HTTP", Value: cpu[0], Unit: "ms"},
			figure{What: "CPU of the API per order over gRPC", Value: cpu[1], Unit: "ms"},
		)
		return nil
	})
}

// acceptBurst sends orders in a closed loop. It returns their rate, and the API's CPU time for each.
func (s *stack) acceptBurst(send sender, duration time.Duration) (perSecond, apiMS float64, err error) {
	before, err := s.spent()
	if err != nil {
		return 0, 0, err
	}
	var accepted atomic.Int64
	clients, ctx := errgroup.WithContext(s.run.ctx)
	began := time.Now()
	for range s.run.settings.Clients {
		clients.Go(func() error {
			for first := true; first || time.Since(began) < duration; first = false {
				stored, err := send(ctx, s.orders.Add(1))
				if err != nil {
					return err
				}
				if stored {
					accepted.Add(1)
				}
			}
			return nil
		})
	}
	if err := clients.Wait(); err != nil {
		return 0, 0, err
	}
	n := float64(accepted.Load())
	perSecond = n / time.Since(began).Seconds()
	after, err := s.spent()
	if err != nil {
		return 0, 0, err
	}
	var stored int64
	err = s.db.QueryRow(s.run.ctx, `SELECT count(*) FROM label_intents WHERE created_at >= $1`, began).Scan(&stored)
	if err == nil && stored < accepted.Load() {
		err = fmt.Errorf("%d orders were accepted, but only %d are stored", accepted.Load(), stored)
	}
	return perSecond, after.minus(before).processor["api"].Seconds() * 1000 / n, err
}

func (s *stack) httpSender() sender {
	client := &http.Client{Transport: &http.Transport{MaxIdleConnsPerHost: s.run.settings.Clients}}
	return func(ctx context.Context, n int64) (bool, error) {
		body := fmt.Appendf(nil, `{"order_id":%d,"parcel_no":1,"service":"ground","weight_g":1450,"ship_to":{"name":"Ada Jones",`+
			`"street1":"12 Elm Street","city":"Portland","state":"OR","postal_code":"97205","country":"US"}}`, n)
		code, text, err := fetch(ctx, client, http.MethodPost, s.api.URL+"/v1/labels", http.Header{
			"Authorization":   {"Bearer " + s.key},
			"Content-Type":    {"application/json"},
			"Idempotency-Key": {fmt.Sprint("label:", n)},
		}, body)
		if err == nil && code != http.StatusAccepted && code != http.StatusServiceUnavailable {
			err = fmt.Errorf("an order got status %d: %.200q", code, text)
		}
		return code == http.StatusAccepted, err
	}
}

func (s *stack) grpcSender(client waybillv1.LabelServiceClient) sender {
	return func(ctx context.Context, n int64) (bool, error) {
		_, err := client.CreateLabel(metadata.AppendToOutgoingContext(ctx, "authorization", "Bearer "+s.key), &waybillv1.CreateLabelRequest{
			RequestId: fmt.Sprint("label:", n), ReturnImmediately: true,
			Order: &waybillv1.Order{
				Id: &waybillv1.Order_OrderNumber{OrderNumber: n}, ParcelNo: 1, Service: "ground", WeightG: 1450,
				ShipTo: &waybillv1.Address{Name: "Ada Jones", Street1: "12 Elm Street", City: "Portland", State: "OR", PostalCode: "97205", Country: "US"},
			},
		})
		if status.Code(err) == codes.Unavailable {
			return false, nil
		}
		return err == nil, err
	}
}
