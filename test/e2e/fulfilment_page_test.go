package e2e

import (
	"errors"
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/jackc/pgx/v5"
	"github.com/stretchr/testify/require"

	"waybill/simulator"
	"waybill/test/testfile"
)

// transactionsBlocks returns the code blocks of the page whose language matches the pattern, as language and text.
func transactionsBlocks(t *testing.T, path, languages string) [][2]string {
	t.Helper()
	page := testfile.Read(t, path)
	var blocks [][2]string
	for _, match := range regexp.MustCompile("(?s)```("+languages+")\n(.*?)```").FindAllStringSubmatch(page, -1) {
		blocks = append(blocks, [2]string{match[1], match[2]})
	}
	require.NotEmpty(t, blocks)
	return blocks
}

// TestTransactionsPageCommands runs each bash block, and compares its output with the text block that follows.
func TestTransactionsPageCommands(t *testing.T) {
	t.Parallel()
	f := newFulfilment(t, simulator.Faults{}, settings{})
	dir := t.TempDir()
	require.NoError(t, os.Symlink(binaries, filepath.Join(dir, "run")))
	var output []byte
	working := false
	for _, block := range transactionsBlocks(t, "../../examples/caller/README.md", "bash|text") {
		switch language, text := block[0], block[1]; {
		case language == "text":
			require.Regexp(t, "^"+strings.ReplaceAll(regexp.QuoteMeta(text), "…", ".*")+"$", string(output))
		case text == "run/fulfilment work &\n":
			f.start("work")
			working = true
		default:
			if working {
				f.awaitCompletion()
			}
			cmd := launcher("", f.env).Command(t.Context(), "bash", "-ec", text)
			cmd.Dir = dir
			var err error
			output, err = cmd.CombinedOutput()
			require.NoError(t, err, "%s\n%s", text, output)
		}
	}
	require.Len(t, f.charged(), 2)
}

// TestTransactionsPageSQL plays two workers with the page's statements. The first outlives its lease.
func TestTransactionsPageSQL(t *testing.T) {
	t.Parallel()
	ctx := t.Context()
	blocks := transactionsBlocks(t, "../../docs/integrators/clients.md", "sql")
	require.Len(t, blocks, 4)
	create, pack, claimSQL, store := blocks[0][1], blocks[1][1], blocks[2][1], blocks[3][1]
	f := newFulfilment(t, simulator.Faults{}, settings{}).withParcel()

	type claimed struct {
		id    int64
		order sentOrder
	}
	scan := func(row pgx.Row) (c claimed) {
		if err := row.Scan(&c.id, &c.order.key, &c.order.body); !errors.Is(err, pgx.ErrNoRows) {
			require.NoError(t, err)
		}
		return c
	}
	claim := func() claimed { return scan(f.db.QueryRow(ctx, claimSQL)) }
	finish := func(c claimed, status int, state string) (stored bool) {
		got, err := f.post(ctx, c.order, "wait=20")
		require.NoError(t, err)
		require.Equal(t, status, got.status, "%s", got.body)
		tag, err := f.db.Exec(ctx, store, c.id, state, got.body)
		require.NoError(t, err)
		return tag.RowsAffected() == 1
	}
	endLease := func() { f.exec(`UPDATE label_outbox SET due_at = due_at - interval '1 minute'`) }

	f.exec(create)
	f.exec(strings.Replace(pack, "COMMIT;", "ROLLBACK;", 1))
	require.Zero(t, claim(), "a rolled-back parcel has no request")

	f.editAddress("postal_code", "972")
	f.exec(pack)
	require.True(t, finish(claim(), http.StatusBadRequest, "invalid"))
	f.editAddress("postal_code", "97205")
	f.exec(pack)
	f.editAddress("street1", "9 Oak Avenue")
	f.exec(pack)

	tx, err := f.db.Begin(ctx)
	require.NoError(t, err)
	defer func() { _ = tx.Rollback(ctx) }() // It has ended unless the test failed.
	slow := scan(tx.QueryRow(ctx, claimSQL))
	require.Equal(t, "label:example/3001:1:v1", slow.order.key)
	require.Contains(t, slow.order.body, "12 Elm Street")
	require.Zero(t, claim(), "a locked row is skipped")
	require.NoError(t, tx.Commit(ctx))
	require.Zero(t, claim(), "a leased row is not due")

	endLease()
	second := claim()
	require.Equal(t, slow, second)
	require.True(t, finish(second, http.StatusCreated, "purchased"))
	require.False(t, finish(slow, http.StatusCreated, "purchased"))
	endLease()
	require.Zero(t, claim(), "a finished row is not claimed")
	require.Equal(t, f.charged(), f.column(`SELECT response->>'tracking_no' FROM label_outbox WHERE state = 'purchased'`))
}
