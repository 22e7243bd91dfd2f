package httpapi

import (
	"net/http"
	"strconv"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"waybill/outbox/problem"
	"waybill/outbox/recovery"
)

func TestFirstSentAt(t *testing.T) {
	t.Parallel()
	b := setup(t)
	in := func(d time.Duration) string { return strconv.Quote(time.Now().Add(d).Format(time.RFC3339)) }
	for value, want := range map[string]string{
		`"2026-03-01 09:30"`: "must be an RFC 3339 time",
		`1772357400`:         "must be a string",
		in(time.Hour):        "must not be in the future",
	} {
		got := b.post(t, orderWith("refused", "first_sent_at", value))
		got.requireProblem(t, problem.InvalidRequest)
		require.Contains(t, got.body, "/first_sent_at")
		require.Contains(t, got.body, want)
	}

	statuses, _ := b.batch(t, []string{
		orderWith("early", "parcel_no", "3", "first_sent_at", in(-time.Hour)).item(),
		orderWith("future", "parcel_no", "4", "first_sent_at", in(time.Hour)).item(),
	})
	require.Equal(t, []int{http.StatusAccepted, http.StatusBadRequest}, statuses)

	accepted := b.post(t, orderWith("stated", "first_sent_at", in(10*time.Second)))
	require.Equal(t, http.StatusAccepted, accepted.status, accepted.body)
	b.post(t, orderWith("stated")).requireProblem(t, problem.RequestInProgress)
	b.post(t, orderWith("stated", "first_sent_at", in(-time.Minute))).requireProblem(t, problem.RequestInProgress)

	require.NoError(t, recovery.Store{DB: b.pool}.Begin(t.Context(), recovery.Restore{LostSince: time.Now().Add(-time.Hour), Actor: "ops", Why: "a test"}))
	status, err := recovery.Store{DB: b.pool}.Status(t.Context())
	require.NoError(t, err)
	require.Len(t, status.Conflicts, 1, "the last repeat stated another time")

	// After a declaration, only an order that says that it is older than the recovery may have lapsed.
	require.NoError(t, recovery.Store{DB: b.pool}.DeclareRepeated(t.Context(), recovery.Repeated{AllCallers: true, Actor: "ops", Why: "a test"}))
	b.post(t, orderWith("lapsed", "parcel_no", "2", "buy_by", in(-time.Minute))).requireProblem(t, problem.InvalidRequest)
	lapsed := b.post(t, orderWith("lapsed", "parcel_no", "2", "buy_by", in(-time.Minute), "first_sent_at", in(-time.Hour)))
	require.Equal(t, http.StatusAccepted, lapsed.status, lapsed.body)
}
