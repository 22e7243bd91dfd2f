package columns_test

import (
	"testing"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/stretchr/testify/require"

	"waybill/internal/columns"
	"waybill/test/testdb"
)

func TestCollectedRowsShareNoValues(t *testing.T) {
	t.Parallel()
	type label struct {
		carrier  string
		pieces   []string
		options  map[string]int
		weight   *int
		voidedAt time.Time
	}
	l := label{carrier: "sim"}
	selected := columns.List{
		columns.Read("pieces", &l.pieces),
		columns.Read("options", &l.options),
		columns.Read("weight", &l.weight),
		columns.Read("voided_at", columns.ZeroIfNull(&l.voidedAt)),
	}
	rows, _ := testdb.New(t).Query(t.Context(), `
		SELECT `+selected.SQL()+`
		FROM (VALUES (ARRAY['a'], '{"x": 1}'::jsonb, 5, to_timestamp(60)), (ARRAY['b'], '{"y": 2}', 6, NULL)) AS l (pieces, options, weight, voided_at)
		ORDER BY weight`)
	labels, err := pgx.CollectRows(rows, columns.RowTo(selected, &l))
	require.NoError(t, err)
	require.Equal(t, []label{
		{"sim", []string{"a"}, map[string]int{"x": 1}, new(5), time.Unix(60, 0)},
		{"sim", []string{"b"}, map[string]int{"y": 2}, new(6), time.Time{}},
	}, labels)
}
