package easypost

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"testing"

	"github.com/stretchr/testify/require"

	"waybill/carrier"
)

func soldBy(n int, account string) string {
	return fmt.Sprintf(`{"id": "shp_%d", "selected_rate": {"carrier_account_id": %q}}`, n, account)
}

func formRequest(labels int) (r carrier.ManifestRequest) {
	for n := 1; n <= labels; n++ {
		r.Parcels = append(r.Parcels, carrier.ParcelRef{LabelID: fmt.Sprint("shp_", n), TrackingNo: fmt.Sprint("T", n)})
	}
	return r
}

const (
	createForm  = "POST /scan_forms"
	beforeThird = "GET /shipments?before_id=shp_3&page_size=100&purchased=true"
)

func TestRejectedFormIsGroupedByCarrierAccount(t *testing.T) {
	t.Parallel()
	const first, second, third = "GET /shipments/shp_1", "GET /shipments/shp_2", "GET /shipments/shp_3"
	const naming = `{"id": "sf_1", "status": "failed", "message": "Cannot manifest shp_2"}`
	type answers = map[string]string
	mixed := [][]string{{"T1", "T3"}, {"T2"}}
	for name, tt := range map[string]struct {
		answers answers
		outcome carrier.ManifestOutcome
		groups  [][]string
		refused []string
		asked   int
	}{
		"Mixed":              {answers{}, carrier.ManifestRejected, mixed, nil, 3},
		"MixedAndNamed":      {answers{createForm: naming}, carrier.ManifestRejected, mixed, nil, 3},
		"OneAccount":         {answers{beforeThird: list(false, soldBy(2, "ca_a"), soldBy(1, "ca_a"))}, carrier.ManifestRejected, nil, nil, 3},
		"NotOnThePage":       {answers{beforeThird: list(true, soldBy(9, "ca_c"), soldBy(2, "ca_b"))}, carrier.ManifestRejected, mixed, nil, 4},
		"ListIsRefused":      {answers{beforeThird: "status 403"}, carrier.ManifestRejected, mixed, nil, 5},
		"ShipmentIsMissing":  {answers{beforeThird: "status 403", second: "status 404"}, carrier.ManifestRejected, nil, nil, 5},
		"ReadingIsRefused":   {answers{third: "status 403"}, carrier.ManifestRejected, nil, nil, 2},
		"Outage":             {answers{third: "status 503"}, carrier.ManifestNotCreated, nil, nil, 2},
		"Throttled":          {answers{beforeThird: "status 429", second: "status 429"}, carrier.ManifestNotCreated, nil, nil, 4},
		"OutageButNamed":     {answers{createForm: naming, third: "status 503"}, carrier.ManifestRejected, nil, []string{"T2"}, 2},
		"AcceptedNeedsNoGet": {answers{createForm: `{"id": "sf_1", "status": "creating"}`}, carrier.ManifestPending, nil, nil, 1},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			all := answers{
				createForm: "status 422", first: soldBy(1, "ca_a"), second: soldBy(2, "ca_b"), third: soldBy(3, "ca_a"),
				beforeThird: list(false, soldBy(2, "ca_b"), soldBy(9, "ca_c"), soldBy(1, "ca_a")),
			}
			maps.Copy(all, tt.answers)
			a, asked := talk(t, all)
			r := a.Manifest(t.Context(), formRequest(3))
			require.Equal(t, []any{tt.outcome, tt.groups, tt.refused}, []any{r.Outcome, r.Groups, r.Refused})
			require.Equal(t, name == "Throttled", r.AccountFault == carrier.Throttled)
			require.Len(t, *asked, tt.asked)
		})
	}
}

func TestFormThatFailsLaterIsGroupedWithPiecesTogether(t *testing.T) {
	t.Parallel()
	a, _ := talk(t, map[string]string{
		"GET /scan_forms/sf_1":          `{"id": "sf_1", "status": "failed", "message": "Invalid shipments"}`,
		"GET /scan_forms?page_size=100": `{"scan_forms": [], "has_more": false}`,
		"GET /shipments/shp_3":          `{"id": "shp_3", "selected_rate": null}`,
		beforeThird:                     list(false, soldBy(2, "ca_b"), soldBy(1, "ca_a")),
	})
	r := formRequest(3)
	r.RemoteID = "sf_1"
	for i := 1; i < 3; i++ {
		r.Parcels[i].PieceID, r.Parcels[i].LabelID = r.Parcels[i].LabelID, "order_1"
	}
	require.Equal(t, [][]string{{"T1"}, {"T2", "T3"}}, a.FindManifest(t.Context(), r).Groups)
}

func TestGroupingThatRunsOutOfTimeKeepsItsProgress(t *testing.T) {
	t.Parallel()
	a, asked := talk(t, map[string]string{createForm: "status 422", "GET /shipments/shp_3": soldBy(3, "ca_a"), beforeThird: list(true, soldBy(2, "ca_a"))})
	ctx := carrier.WithRequestLimiter(t.Context(), func(context.Context) error {
		if len(*asked) == 3 {
			return errors.New("no request is allowed before the deadline")
		}
		return nil
	})
	require.Equal(t, [][]string{{"T1"}, {"T2", "T3"}}, a.Manifest(ctx, formRequest(3)).Groups)
}
