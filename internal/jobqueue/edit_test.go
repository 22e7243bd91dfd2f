package jobqueue_test

import (
	"testing"

	"github.com/stretchr/testify/require"

	"waybill/internal/jobqueue"
	"waybill/test"
)

func TestMain(m *testing.M) { test.Main(m) }

func TestAnEditMustMatchExactlyOnce(t *testing.T) {
	t.Parallel()
	const sql = "-- name: Example\nSELECT 1, 2, 2"
	first := jobqueue.Edit{Old: "1", New: "3"}
	edited, err := jobqueue.Edited(sql, first)
	require.NoError(t, err)
	require.Equal(t, "-- name: Example\nSELECT 3, 2, 2", edited)

	_, err = jobqueue.Edited(sql, first, jobqueue.Edit{Old: "4"})
	require.ErrorContains(t, err, `"-- name: Example" contains "4" 0 times`)
	_, err = jobqueue.Edited(sql, first, jobqueue.Edit{Old: "2"})
	require.ErrorContains(t, err, `contains "2" 2 times`)
}
