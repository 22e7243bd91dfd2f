package day

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"math"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"

	"github.com/jackc/pgx/v5"

	"waybill/internal/daemon"
	"waybill/test/day/record"
	"waybill/test/rig"
)

const (
	example         = "../../examples/connector"
	connectorSecret = "the-connector-secret"

	shipEnginePurchase = "POST /shipengine/v1/labels/shipment/{id}"
)

// connector is the example connector, in front of the ShipEngine dialect of an account's simulator.
type connector struct {
	*daemon.Program
	addr string
}

// supportsConnectors is false for a release without kind http. The database must have been migrated.
func (w *warehouse) supportsConnectors(ctx context.Context) (supported bool, err error) {
	conn, err := pgx.Connect(ctx, w.databaseURL)
	if err != nil {
		return false, err
	}
	err = conn.QueryRow(ctx, `SELECT to_regclass('connector_declarations') IS NOT NULL`).Scan(&supported)
	return supported, errors.Join(err, conn.Close(ctx))
}

// startConnector starts the account's connector. After a restart, it has the same address.
func (c *carrier) startConnector(ctx context.Context) (err error) {
	if c.connector == nil {
		c.connector = &connector{addr: rig.FreeAddr(c.w.t)}
	}
	c.connector.Program, err = c.w.launch(ctx, c.Name+"-connector", "env",
		"CONNECTOR_ADDR="+c.connector.addr, "SHIPENGINE_URL="+c.url+"/shipengine/v1", "SHIPENGINE_API_KEY=key", "SHIPENGINE_CARRIER_ID=se-1",
		"python3", filepath.Join(example, "connector.py"))
	if err == nil {
		_, err = c.connector.AwaitLine(ctx, "listening on")
	}
	return err
}

// saveConnectorInvoice saves the account's invoice in the layout that the example's column map reads. It returns the
// invoice's source for reconcile.yaml.
func (c *carrier) saveConnectorInvoice(ctx context.Context) (string, error) {
	ledger := c.w.send(ctx, http.MethodGet, c.url+"/_sim/ledger", nil, nil)
	if ledger.err != nil {
		return "", ledger.err
	}
	cmd := exec.CommandContext(ctx, "python3", filepath.Join(example, "simulated_invoice.py"))
	cmd.Stdin, cmd.Stderr = bytes.NewReader(ledger.body), os.Stderr
	invoice, err := cmd.Output()
	if err != nil {
		return "", err
	}
	folder := filepath.Join(c.w.dir, c.Name+"-invoices")
	columns, err := filepath.Abs(filepath.Join(example, "columns.yaml"))
	err = errors.Join(err, os.Mkdir(folder, 0o750), os.WriteFile(filepath.Join(folder, "invoice.csv"), invoice, 0o600))
	return fmt.Sprintf("  - {folder: %q, columns: %q}\n", folder, columns), err
}

// shipEngineEntry is the part of a ledger line that only ShipEngine's own format records.
type shipEngineEntry struct {
	Request struct {
		Shipment struct {
			Confirmation string `json:"confirmation"`
			Packages     []struct {
				Dimensions map[string]any `json:"dimensions"`
			} `json:"packages"`
		}
	} `json:"told"`
}

// translateRecords restates ShipEngine's ledger and request log in the reference protocol, which the promises read.
func (c *carrier) translateRecords() error {
	entries, err := readLines[shipEngineEntry](c.file("ledger"))
	if err != nil {
		return err
	}
	for i, e := range c.Ledger {
		if e.Kind != record.Charge {
			continue
		}
		shipment := entries[i].Request.Shipment
		if signature, ok := map[string]string{"signature": "standard", "adult_signature": "adult"}[shipment.Confirmation]; ok {
			e.Order["options"] = map[string]any{"signature": signature}
		}
		if sides := shipment.Packages[0].Dimensions; sides["unit"] == "centimeter" {
			millimetres := map[string]any{}
			for _, side := range []string{"length", "width", "height"} {
				centimetres, _ := sides[side].(float64)
				millimetres[side] = math.Round(10 * centimetres)
			}
			e.Order["dimensions_mm"] = millimetres
		}
	}
	for i := range c.Requests {
		switch q := &c.Requests[i]; q.Route {
		case shipEnginePurchase:
			if q.Route = record.Purchase; q.Status == http.StatusOK {
				q.Status = http.StatusCreated
			}
		case "PUT /shipengine/v1/labels/{label}/void":
			q.Route = record.Voiding
		}
	}
	return nil
}
