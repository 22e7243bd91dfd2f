package columns_test

import (
	"testing"

	"github.com/stretchr/testify/require"

	"waybill/internal/columns"
	"waybill/test"
	"waybill/test/testdb"
)

func TestMain(m *testing.M) { test.Main(testdb.Lending{M: m}) }

type parcel struct {
	name  string
	grams int64
}

func TestRowsKeepTheirValues(t *testing.T) {
	t.Parallel()
	db := testdb.New(t)
	const text = `a', "b" {c} $1`
	table := columns.Unnest([]parcel{{text, 5}, {"", 0}, {"heavy", 900}},
		columns.Of("name", "text", func(p *parcel) string { return p.name }),
		columns.Of("grams", "bigint", func(p *parcel) *int64 { return columns.NullIfZero(p.grams) }))

	type result struct {
		parcel

		n int
	}
	var row result
	var rows []result
	selected := columns.List{columns.Read("t.n", &row.n), columns.Read("coalesce(t.grams, -1)", &row.grams), columns.Read("t.name", &row.name)}
	found, _ := db.Query(t.Context(), `SELECT `+selected.SQL()+` FROM `+table.NumberedAs("t")+`
		WHERE t.name <> `+table.Param("heavy")+` ORDER BY t.n`, table.Args()...)
	require.NoError(t, selected.ForEach(found, func() error {
		rows = append(rows, row)
		return nil
	}))
	require.Equal(t, []result{{parcel{text, 5}, 1}, {parcel{"", -1}, 2}}, rows)
}

func TestAnEmptyBatchHasNoRows(t *testing.T) {
	t.Parallel()
	table := columns.Unnest(nil, columns.Of("name", "text", func(p *parcel) string { return p.name }))
	count := -1
	selected := columns.List{columns.Read("count(*)", &count)}
	require.NoError(t, selected.Scan(testdb.New(t).QueryRow(t.Context(), `SELECT `+selected.SQL()+` FROM `+table.As("t"), table.Args()...)))
	require.Zero(t, count)
}
