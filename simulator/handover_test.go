package simulator_test

import (
	"net/http"
	"net/http/httptest"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/tidwall/gjson"

	"waybill/simulator"
	"waybill/test/testfile"
)

func TestPiecesManifestsAndScansSurviveARestart(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	cfg := simulator.Config{LedgerPath: filepath.Join(dir, "ledger"), RequestLogPath: filepath.Join(dir, "requests"), Now: time.Now}
	s, err := simulator.Open(cfg)
	require.NoError(t, err)
	call := func(method, path, body string) *httptest.ResponseRecorder {
		w, r := httptest.NewRecorder(), httptest.NewRequestWithContext(t.Context(), method, path, strings.NewReader(body))
		r.Header.Set("Content-Type", "application/json")
		s.ServeHTTP(w, r)
		return w
	}
	post := func(path, body string) *httptest.ResponseRecorder { return call(http.MethodPost, path, body) }
	const address = `{"name": "A", "street1": "1 Road", "city": "Reno", "postal_code": "89501", "country": "US"}`
	sold := post("/labels", `{"reference": "REF1", "service": "ground", "label_format": "zpl", "weight_g": 6000, "ship_from": `+address+`, "ship_to": `+address+
		`, "pieces": [{"weight_g": 1000}, {"weight_g": 3000}, {"weight_g": 1500}, {"weight_g": 500}]}`)
	require.Equal(t, http.StatusCreated, sold.Code, sold.Body)
	require.Len(t, s.Entries(), 1)
	charge := s.Entries()[0]
	numbers := charge.TrackingNos()
	require.EqualValues(t, 25_35, charge.AmountCents)

	list := `{"tracking_nos": ["` + numbers[0] + `", "` + numbers[1] + `"]}`
	require.Equal(t, http.StatusCreated, post("/manifests", list).Code)
	post("/labels/"+charge.LabelID+"/void", "")
	require.Equal(t, http.StatusCreated, post("/manifests", list).Code)
	require.Equal(t, http.StatusUnprocessableEntity, post("/manifests", `{"tracking_nos": ["OTHER"]}`).Code)
	require.Equal(t, http.StatusBadRequest, post("/_sim/scans", `{"tracking_nos": ["`+numbers[0]+`", "OTHER"]}`).Code)
	require.Equal(t, http.StatusNoContent, post("/_sim/scans", `{"tracking_nos": ["`+numbers[1]+`"]}`).Code)
	require.Equal(t, http.StatusNoContent, post("/_sim/scans", `{"tracking_nos": ["`+numbers[0]+`"], "kind": "acceptance_pending"}`).Code)
	require.Equal(t, http.StatusBadRequest, post("/_sim/scans", `{"tracking_nos": ["`+numbers[0]+`"], "kind": "label_created"}`).Code)
	require.NoError(t, s.Track(numbers[1], "delivered"))
	require.NoError(t, s.Scan(numbers[1]), "a second scan is ignored")

	require.NoError(t, s.Close())
	s, err = simulator.Open(cfg)
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, s.Close()) })

	forms := s.Manifests()
	require.Len(t, forms, 2)
	require.Empty(t, forms[0].Voided)
	require.Equal(t, numbers[:2], forms[1].Voided)
	require.Equal(t, forms[1].ID, gjson.Get(call(http.MethodGet, "/_sim/manifests", "").Body.String(), "manifests.1.id").Str)
	require.JSONEq(t, `["created", "scanned"]`, gjson.Get(post("/tracking", list).Body.String(), "parcels.#.status").Raw)
	require.JSONEq(t, `[["label_created", "acceptance_pending"], ["label_created", "in_transit", "delivered"]]`,
		gjson.Get(post("/tracking", list).Body.String(), "parcels.#.events.#.type").Raw)

	invoice, err := s.Invoice()
	require.NoError(t, err)
	for i, amount := range []string{"6.36", "6.33", "6.33", "6.33"} {
		require.Regexp(t, ",freight,"+numbers[i]+",.*,"+amount+",0.00\n", string(invoice))
		require.Regexp(t, ",void_credit,"+numbers[i]+",.*,-"+amount+",0.00\n", string(invoice))
	}
	log := testfile.Read(t, cfg.RequestLogPath)
	require.Contains(t, log, `"route":"POST /manifests","status":201,"parcels":2`)
	require.Contains(t, log, `"route":"POST /tracking","status":200,"parcels":2`)

	require.ErrorContains(t, s.SetFaults(simulator.Faults{TrackRules: []simulator.Rule{{Fault: simulator.OverPrice}}}), "is not one of")
}
