// Command dbos does the service's job with DBOS Transact, as its documentation has it done best: a workflow
// whose id is the idempotency key, one step that calls the carrier, and one transaction that writes the
// label. The workflow is started in this process, without a queue, and its transactions share the pool of
// DBOS' own tables, so that each commits together with its checkpoint. It leaves out what the service does
// besides: callers' keys, validation, leases, fingerprints, metrics.
package main

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net"
	"net/http"
	"os"
	"os/signal"
	"strconv"
	"syscall"
	"time"

	"github.com/dbos-inc/dbos-transact-golang/dbos"
	"github.com/jackc/pgx/v5/pgxpool"
)

func main() {
	ctx, stop := signal.NotifyContext(context.Background(), syscall.SIGTERM, os.Interrupt)
	err := run(ctx)
	stop()
	if err != nil {
		fmt.Fprintln(os.Stderr, "dbos:", err)
		os.Exit(1)
	}
}

// order is what a caller sends; what the carrier needs is passed on as it is.
type order struct {
	OrderID      int64           `json:"order_id"`
	ParcelNo     int             `json:"parcel_no"`
	Service      string          `json:"service"`
	WeightG      int64           `json:"weight_g"`
	DimensionsMM json.RawMessage `json:"dimensions_mm"`
	ShipTo       json.RawMessage `json:"ship_to"`
}

// label is what the carrier answers.
type label struct {
	LabelID    string `json:"label_id"`
	TrackingNo string `json:"tracking_no"`
	CostCents  int64  `json:"cost_cents"`
	Currency   string `json:"currency"`
	Document   struct {
		Format string `json:"format"`
		Base64 []byte `json:"base64"`
	} `json:"document"`
}

// concurrency is the worker's default number of calls in flight.
const concurrency = 2500

// buyer buys labels from one carrier.
type buyer struct {
	carrier  string
	http     *http.Client
	database *dbos.DataSource
}

// Labels are written to a table like the service's own, without the columns that only it needs.
const createLabels = `
	CREATE TABLE IF NOT EXISTS dbos_labels (
		label_id         text PRIMARY KEY,
		idem_key         text NOT NULL UNIQUE,
		order_id         bigint NOT NULL,
		parcel_no        integer NOT NULL,
		tracking_no      text NOT NULL,
		cost_cents       bigint NOT NULL,
		currency         text NOT NULL,
		document_format  text NOT NULL,
		document         bytea NOT NULL,
		bought_at        timestamptz NOT NULL DEFAULT clock_timestamp(),
		UNIQUE (order_id, parcel_no)
	)`

func run(ctx context.Context) error {
	pool, err := pgxpool.New(ctx, os.Getenv("DATABASE_URL"))
	if err != nil {
		return fmt.Errorf("opening the database: %w", err)
	}
	defer pool.Close()
	if _, err := pool.Exec(ctx, createLabels); err != nil {
		return fmt.Errorf("making the table of labels: %w", err)
	}
	transact, err := dbos.NewContext(context.WithoutCancel(ctx), dbos.Config{
		AppName: "waybill-bench", SystemDBPool: pool,
		Logger: slog.New(slog.NewTextHandler(os.Stderr, &slog.HandlerOptions{Level: slog.LevelWarn})),
	})
	if err != nil {
		return fmt.Errorf("preparing DBOS: %w", err)
	}
	b := &buyer{carrier: os.Getenv("CARRIER_URL"), http: &http.Client{
		Transport: &http.Transport{MaxConnsPerHost: concurrency, MaxIdleConnsPerHost: concurrency}, Timeout: 20 * time.Second,
	}}
	if b.database, err = dbos.NewDataSource(transact, pool); err != nil {
		return fmt.Errorf("preparing DBOS' transactions: %w", err)
	}
	dbos.RegisterWorkflow(transact, b.buy)
	if err := dbos.Launch(transact); err != nil {
		return fmt.Errorf("starting DBOS: %w", err)
	}
	defer func() { _ = dbos.Shutdown(transact, 10*time.Second) }() // What is left is recovered at the next start.
	return serve(ctx, func(w http.ResponseWriter, r *http.Request) { b.accept(transact, w, r) }, documents(pool))
}

func serve(ctx context.Context, handler, document http.HandlerFunc) error {
	listener, err := net.Listen("tcp", "127.0.0.1:0") //nolint:noctx // It opens at once.
	if err != nil {
		return fmt.Errorf("listening: %w", err)
	}
	mux := http.NewServeMux()
	mux.HandleFunc("POST /v1/labels", handler)
	mux.HandleFunc("GET /v1/labels/{id}/document", document)
	server := &http.Server{Handler: mux, ReadHeaderTimeout: 5 * time.Second}
	go func() {
		<-ctx.Done()
		_ = server.Close() // Nobody is waiting any more.
	}()
	fmt.Printf("{\"msg\":\"listening\",\"api_addr\":%q}\n", listener.Addr())
	if err := server.Serve(listener); !errors.Is(err, http.ErrServerClosed) {
		return fmt.Errorf("serving: %w", err)
	}
	return nil
}

// accept starts the workflow that bears the key, or finds the one that does.
func (b *buyer) accept(transact dbos.Context, w http.ResponseWriter, r *http.Request) {
	var o order
	if err := json.NewDecoder(r.Body).Decode(&o); err != nil {
		http.Error(w, err.Error(), http.StatusBadRequest)
		return
	}
	handle, err := dbos.RunWorkflow(transact, b.buy, o, dbos.WithWorkflowID(r.Header.Get("Idempotency-Key")))
	if err != nil {
		http.Error(w, err.Error(), http.StatusInternalServerError)
		return
	}
	if r.Header.Get("Prefer") != "" {
		respondWithLabel(w, handle)
		return
	}
	body := fmt.Appendf(nil, `{"intent_id":%q,"state":"pending"}`, handle.GetWorkflowID())
	w.Header().Set("Content-Type", "application/json")
	w.Header().Set("Content-Length", strconv.Itoa(len(body)))
	w.WriteHeader(http.StatusAccepted)
	_, _ = w.Write(body) //nolint:gosec // G705: it is JSON, and says so. The caller repeats if it has not heard.
}

// buy is the workflow.
func (b *buyer) buy(ctx dbos.Context, o order) (string, error) {
	key, err := dbos.GetWorkflowID(ctx)
	if err != nil {
		return "", err
	}
	bought, err := dbos.RunAsStep(ctx, func(ctx context.Context) (label, error) { return b.call(ctx, key, o) },
		dbos.WithStepMaxRetries(10))
	if err != nil {
		return "", err
	}
	return dbos.RunAsTransaction(ctx, b.database, func(ctx context.Context, tx dbos.Tx) (string, error) {
		_, err := tx.Exec(ctx, `
			INSERT INTO dbos_labels (
				label_id, idem_key, order_id, parcel_no, tracking_no, cost_cents, currency, document_format, document
			) VALUES ($1, $2, $3, $4, $5, $6, $7, $8, $9)`,
			bought.LabelID, key, o.OrderID, o.ParcelNo, bought.TrackingNo, bought.CostCents, bought.Currency,
			bought.Document.Format, bought.Document.Base64)
		return bought.LabelID, err
	})
}

var sender = json.RawMessage(`{"name": "Dispatch", "street1": "1 Dock Road", "city": "Reno", "state": "NV",` +
	` "postal_code": "89501", "country": "US", "phone": "7755550100", "email": "dock@example.com"}`)

// call buys the label, with the key that makes a repeat harmless.
func (b *buyer) call(ctx context.Context, key string, o order) (label, error) {
	body, err := json.Marshal(map[string]any{
		"reference": "DB" + strconv.FormatInt(o.OrderID, 10), "service": o.Service, "weight_g": o.WeightG,
		"dimensions_mm": o.DimensionsMM, "ship_from": sender, "ship_to": o.ShipTo, "label_format": "pdf",
	})
	if err != nil {
		return label{}, err
	}
	req, err := http.NewRequestWithContext(ctx, http.MethodPost, b.carrier+"/labels", bytes.NewReader(body))
	if err != nil {
		return label{}, err
	}
	req.Header.Set("Content-Type", "application/json")
	req.Header.Set("Idempotency-Key", "carrier:"+key)
	resp, err := b.http.Do(req)
	if err != nil {
		return label{}, err
	}
	defer resp.Body.Close()
	answer, err := io.ReadAll(resp.Body)
	if err != nil {
		return label{}, err
	}
	if resp.StatusCode != http.StatusCreated {
		return label{}, fmt.Errorf("the carrier responded %s: %s", resp.Status, answer)
	}
	var bought label
	return bought, json.Unmarshal(answer, &bought)
}
