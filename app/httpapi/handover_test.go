package httpapi

import (
	"encoding/csv"
	"encoding/json/v2"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"
	"uuid"

	"github.com/stretchr/testify/require"

	"waybill/carrier/catalog"
	"waybill/outbox/manifest"
	"waybill/outbox/problem"
	"waybill/outbox/tracking"
	"waybill/test/testfile"
)

func (b *testBundle) postJSON(t *testing.T, path, key string, body any, changes ...change) answer {
	t.Helper()
	text, err := json.Marshal(body)
	require.NoError(t, err)
	return b.do(t, http.MethodPost, path, string(text), append([]change{header("Content-Type", "application/json"), header(keyHeader, key)}, changes...)...)
}

func decodeBody[T any](t *testing.T, got answer, status int) (body T) {
	t.Helper()
	require.Equal(t, status, got.status, got.body)
	require.NoError(t, json.Unmarshal([]byte(got.body), &body))
	return body
}

func byIDs(ids ...uuid.UUID) map[string]any { return map[string]any{"label_ids": ids} }

// makeForm does what a worker does when the carrier has made a form of every pending batch.
func (b *testBundle) makeForm(t *testing.T) {
	t.Helper()
	b.sql(t, `
		WITH b AS (
			UPDATE manifest_batches SET state = 'created', reason = '', next_at = NULL, finished_at = now() WHERE state = 'pending' RETURNING *
		), l AS (
			UPDATE manifest_labels SET form_no = 1 WHERE batch_id IN (SELECT batch_id FROM b)
		)
		INSERT INTO manifest_forms (manifest_id, form_no, batch_id, carrier_form_id, caller_id, document_state, format, content)
		SELECT manifest_id, 1, batch_id, 'F1', 'fulfilment', 'stored', 'txt', 'the form' FROM b`)
}

func TestManifestRoutes(t *testing.T) {
	t.Parallel()

	t.Run("FromRequestToForm", func(t *testing.T) {
		t.Parallel()
		b := setup(t)
		id, path := b.bought(t)
		held, heldPath := b.bought(t)
		b.hold(t, heldPath, `{"on": true}`)
		groups := decodeBody[map[string][]groupBody](t, b.get(t, groupsPath), http.StatusOK)["groups"]
		require.Len(t, groups, 1)
		require.Equal(t, []any{1, map[string]int{"held": 1}}, []any{groups[0].Labels, groups[0].LeftOff})
		request := map[string]string{"ship_date": groups[0].ShipDate}

		got := b.postJSON(t, manifestsPath, "close", request, header("Prefer", "wait=0"))
		m := decodeBody[manifestBody](t, got, http.StatusAccepted)
		require.Equal(t, []leftOffBody{{held, "held"}}, m.LeftOff)
		require.Equal(t, []uuid.UUID{id}, m.Batches[0].LabelIDs)
		require.Empty(t, got.header.Get("Idempotent-Replayed"))
		location := got.header.Get("Location")

		waiting := make(chan answer, 1)
		go func() {
			defer close(waiting)
			waiting <- b.get(t, location, header("Prefer", "wait=30")) //nolint:testifylint // The deferred close ends the test's wait.
		}()
		b.makeForm(t)
		require.Equal(t, "created", decodeBody[manifestBody](t, <-waiting, http.StatusOK).State)
		got = b.postJSON(t, manifestsPath, "close", request)
		m = decodeBody[manifestBody](t, got, http.StatusCreated)
		require.Equal(t, "true", got.header.Get("Idempotent-Replayed"))
		b.postJSON(t, manifestsPath, "close", byIDs(id)).requireProblem(t, problem.IdempotencyKeyReused)

		form := b.get(t, m.Forms[0].Document)
		require.Equal(t, []string{"the form", "text/plain; charset=utf-8"}, []string{form.body, form.header.Get("Content-Type")})
		for _, p := range []string{location, m.Forms[0].Document} {
			b.get(t, p, as(b.other)).requireProblem(t, problem.NotFound)
			b.get(t, p+"?callers=all", as(b.other)).requireProblem(t, problem.Forbidden)
			b.get(t, p+"?callers=some").requireProblem(t, problem.InvalidRequest)
		}
		b.get(t, location+"/forms/99999999999").requireProblem(t, problem.NotFound)
		for state, code := range map[string]problem.Code{"pending": problem.DocumentPending, "lost": problem.NotFound, "expired": problem.DocumentExpired} {
			b.sql(t, `UPDATE manifest_forms SET document_state = $1, content = NULL`, state)
			b.get(t, m.Forms[0].Document).requireProblem(t, code)
		}

		// A client that read the label before it was manifested gets the news, and may still update it.
		label := b.get(t, path, header("If-None-Match", `"v1"`))
		require.Contains(t, label.body, `"manifest_id":"`+m.ID.String())
		require.Equal(t, http.StatusOK, b.patch(t, path, `{"note": "dock 4"}`, ifMatch(`"v1"`)).status)
	})

	t.Run("ListAndCancel", func(t *testing.T) {
		t.Parallel()
		b := setup(t)
		var made []manifestBody
		for i := range 2 {
			id, _ := b.bought(t)
			made = append(made, decodeBody[manifestBody](t, b.postJSON(t, manifestsPath+"?callers=all", fmt.Sprint(i), byIDs(id)), http.StatusAccepted))
		}
		type page struct {
			Manifests []manifestBody `json:"manifests"`
			Next      string         `json:"next_cursor"`
		}
		list := manifestsPath + "?limit=1&carrier=sim&ship_date=" + made[0].Batches[0].ShipDate
		first := decodeBody[page](t, b.get(t, list), http.StatusOK)
		second := decodeBody[page](t, b.get(t, list+"&cursor="+first.Next), http.StatusOK)
		require.Equal(t, []any{made[1].ID, made[0].ID, ""}, []any{first.Manifests[0].ID, second.Manifests[0].ID, second.Next})
		require.Empty(t, decodeBody[page](t, b.get(t, manifestsPath, as(b.other)), http.StatusOK).Manifests)
		require.Empty(t, decodeBody[page](t, b.get(t, manifestsPath+"?carrier=ups"), http.StatusOK).Manifests)

		path := manifestPath(made[0].ID)
		b.do(t, http.MethodDelete, path, "", as(b.other)).requireProblem(t, problem.NotFound)
		b.do(t, http.MethodDelete, path+"?callers=", "").requireProblem(t, problem.InvalidRequest)
		for range 2 {
			m := decodeBody[manifestBody](t, b.do(t, http.MethodDelete, path, ""), http.StatusOK)
			require.Equal(t, []any{"failed", "cancelled", 1}, []any{m.State, m.Batches[0].Reason, m.LeftOffCount})
		}
	})

	t.Run("RefuseBadInput", func(t *testing.T) {
		t.Parallel()
		b := setup(t)
		for _, body := range []map[string]any{
			{},
			{"ship_date": "2027-02-30"},
			{"ship_date": "2027-03-01", "carrier": "ups"},
			{"ship_date": "2027-03-01", "label_ids": []string{uuid.New().String()}},
			{"label_ids": []string{}},
			{"label_ids": "all"},
			{"label_ids": []any{1, "x"}},
			byIDs(make([]uuid.UUID, manifest.MaxLabelIDs+1)...),
		} {
			require.NotEmpty(t, b.postJSON(t, manifestsPath, "k", body).requireProblem(t, problem.InvalidRequest).Errors, body)
		}
		b.postJSON(t, manifestsPath, "a key", nil).requireProblem(t, problem.IdempotencyKeyInvalid)
		for _, path := range []string{
			manifestsPath + "?ship_date=today", groupsPath + "?carrier=ups", groupsPath + "?ship_date=0000-01-01",
			unusedPath + "?include_expired=1", unusedPath + ".csv?limit=1",
		} {
			b.get(t, path).requireProblem(t, problem.InvalidRequest)
		}
		require.Equal(t, "empty", decodeBody[manifestBody](t, b.postJSON(t, manifestsPath, "k", byIDs(uuid.New())), http.StatusCreated).State)
	})

	t.Run("RefuseToCloseAHeldLabel", func(t *testing.T) {
		t.Parallel()
		b := setup(t)
		id, _ := b.bought(t)
		_, held := b.bought(t)
		b.hold(t, held, `{"on": true}`)
		b.sql(t, `UPDATE label_intents SET request = jsonb_set(request::jsonb, '{service}', '"FEDEX_GROUND"')`)
		b.sql(t, `UPDATE labels SET account = '123456789'`)
		b.api.carriers = loadFedEx(t)
		b.api.core.Orders.Carriers = b.api.carriers
		b.postJSON(t, manifestsPath, "k", byIDs(id)).requireProblem(t, problem.ManifestBlocked)
		require.Contains(t, b.get(t, "/v1/carriers").body,
			`"capabilities":{"multi_piece":true,"max_pieces":40,"manifests":true,"tracking":false,"tracking_enabled":false,"tracks_delivery":false,"rates_by_postal_code":true}`)
	})
}

func loadFedEx(t *testing.T) *catalog.Catalog {
	t.Helper()
	secret := testfile.Temp(t, "secret", "s")
	return loadCatalog(t, fmt.Sprintf(`carriers:
  - {name: sim, kind: fedex, base_url: "http://127.0.0.1:1", account: "123456789", currency: USD, class: blind,
     secret_file: %q, options: {client_id: id}}`, secret))
}

// unused buys a label that a tracker has found unused.
func (b *testBundle) unused(t *testing.T, refundIn time.Duration) uuid.UUID {
	t.Helper()
	id, _ := b.bought(t)
	b.sql(t, `
		INSERT INTO label_tracking (label_id, carrier, caller_id, ship_date, ships_at, refund_by, rank, state, checked_at, unused)
		VALUES ($1, 'sim', 'fulfilment', '2026-03-02', now(), now() + $2::interval, 2, 'not_scanned', now(), true)`, id, refundIn)
	return id
}

func TestUnusedLabelRoutes(t *testing.T) {
	t.Parallel()
	b := setup(t)
	later, sooner, expired := b.unused(t, 48*time.Hour), b.unused(t, time.Hour), b.unused(t, -time.Hour)
	b.sql(t, `UPDATE labels SET service = '=1+1' WHERE label_id = $1`, expired)

	first := decodeBody[unusedPage](t, b.get(t, unusedPath+"?limit=1"), http.StatusOK)
	require.Equal(t, []unusedTotalBody{{Currency: "USD", Labels: 2, Cents: 1450}}, first.Totals)
	require.Contains(t, string(first.Labels[0].Label), sooner.String())
	require.Contains(t, string(first.Labels[0].Label), `"scan":{"state":"not_scanned","checked_at":"`)
	second := decodeBody[unusedPage](t, b.get(t, unusedPath+"?limit=1&cursor="+first.NextCursor), http.StatusOK)
	require.Contains(t, string(second.Labels[0].Label), later.String())
	require.Empty(t, second.NextCursor)
	require.JSONEq(t, `{"unused_labels": [], "totals": []}`, b.get(t, unusedPath, as(b.other)).body)
	b.get(t, unusedPath+"?limit=1&cursor="+first.NextCursor, as(b.other)).requireProblem(t, problem.InvalidRequest)

	rows, err := csv.NewReader(strings.NewReader(b.get(t, unusedPath+".csv?include_expired=true&callers=all").body)).ReadAll()
	require.NoError(t, err)
	require.Len(t, rows, 4)
	cell := func(name string) string { return rows[1][slices.Index(rows[0], name)] }
	require.Equal(t, []string{expired.String(), "'=1+1", "7.25"}, []string{cell("label_id"), cell("service"), cell("cost")})

	b.hold(t, labelsPath+"/"+sooner.String(), `{"on": true}`)
	require.Equal(t, "held", decodeBody[unusedPage](t, b.get(t, unusedPath), http.StatusOK).Labels[0].ReviewReason)
	require.Contains(t, b.get(t, unusedPath+".csv").body, ",true,held\n")
}

func TestBulkVoid(t *testing.T) {
	t.Parallel()
	b := setup(t)
	unused, held, scanned := b.unused(t, time.Hour), b.unused(t, time.Hour), b.unused(t, time.Hour)
	b.hold(t, labelsPath+"/"+held.String(), `{"on": true}`)
	b.sql(t, `UPDATE label_tracking SET state = 'scanned', unused = false, scan_recorded_at = now() WHERE label_id = $1`, scanned)
	results := func(changes ...change) (results []string) {
		got := b.postJSON(t, voidsPath, "", byIDs(unused, held, scanned, uuid.New(), unused), changes...)
		for _, r := range decodeBody[map[string][]voidResultBody](t, got, http.StatusOK)["results"] {
			results = append(results, r.Result)
		}
		return results
	}
	require.Equal(t, slices.Repeat([]string{"not_found"}, 5), results(as(b.other)))
	for range 2 {
		require.Equal(t, []string{"requested", "held", "scanned", "not_found", "requested"}, results())
	}
	var jobs, entries int
	require.NoError(t, b.pool.QueryRow(t.Context(), `
		SELECT (SELECT count(*) FROM river_job WHERE kind = 'void_label'), (SELECT count(*) FROM audit_log WHERE actor LIKE 'fulfilment/key:%')`,
	).Scan(&jobs, &entries))
	require.Equal(t, []int{1, 2}, []int{jobs, entries}, "the hold and the void each have one entry")
	b.postJSON(t, voidsPath, "", byIDs(make([]uuid.UUID, tracking.MaxVoids+1)...)).requireProblem(t, problem.InvalidRequest)
}
