package httpapi

import (
	"context"
	"encoding/json/v2"
	"net/http"
	"slices"
	"testing"
	"uuid"

	"github.com/stretchr/testify/require"

	"waybill/order/printing/printingtest"
	"waybill/outbox/problem"
	"waybill/test/testdb"
)

func (b *testBundle) print(t *testing.T, format string, ids []string, changes ...change) answer {
	t.Helper()
	body, err := json.Marshal(map[string]any{"ids": ids, "format": format})
	require.NoError(t, err)
	return b.do(t, http.MethodPost, printsPath, string(body), append(changes, header("Content-Type", "application/json"))...)
}

func TestPrintingAWave(t *testing.T) {
	t.Parallel()
	b := setup(t)
	intent := b.accepted(t, b.order())
	b.purchase(t, intent, "^XA^FDone^XZ")
	_, second := b.purchase(t, b.accepted(t, b.order()), "^XA^FDtwo^XZ")
	_, void := b.purchase(t, b.accepted(t, b.order()), "^XA^FDvoid^XZ")
	b.sql(t, `UPDATE label_documents SET format = 'zpl'`)
	b.void(t, labelsPath+"/"+void.String())
	good := []string{second.String(), intent.String()}

	got := b.print(t, "ZPL", good)
	require.Equal(t, printingtest.Reset+"^XA^FDtwo^XZ\n"+printingtest.Reset+"^XA^FDone^XZ\n", got.body)
	require.Equal(t, "application/zpl", got.header.Get("Content-Type"))

	reasons := func(a answer, ids []string) (reasons []string) {
		for _, u := range a.requireProblem(t, problem.LabelsNotPrintable).Unprintable {
			require.Equal(t, ids[u.Index], u.ID)
			reasons = append(reasons, u.Reason)
		}
		return reasons
	}
	mixed := append([]string{void.String(), b.accepted(t, b.order()).String(), uuid.New().String()}, good...)
	require.Equal(t, []string{"voiding", "pending", "not_found"}, reasons(b.print(t, "zpl", mixed), mixed))
	require.Empty(t, b.print(t, "zpl", mixed).header.Get("Retry-After"))
	b.print(t, "zpl", mixed[1:2]).requireRetryAfter(t)
	require.Equal(t, []string{"incompatible", "incompatible"}, reasons(b.print(t, "", good), good))
	require.Equal(t, []string{"not_found", "not_found"}, reasons(b.print(t, "zpl", good, as(b.other)), good))

	for pointer, got := range map[string]answer{
		"/format": b.print(t, "png", good),
		"/ids":    b.print(t, "zpl", slices.Repeat(good, 251)),
		"/ids/1":  b.print(t, "zpl", []string{good[0], "1001"}),
	} {
		require.Equal(t, pointer, got.requireProblem(t, problem.InvalidRequest).Errors[0].Pointer)
	}
}

func TestDownloadsAreRecordedAfterTheirResponse(t *testing.T) {
	t.Parallel()
	b := setup(t)
	var labels []string
	for range 4 {
		_, label := b.purchase(t, b.accepted(t, b.order()), "^XA^XZ")
		labels = append(labels, label.String())
	}
	b.sql(t, `UPDATE label_documents SET format = 'zpl'`)
	downloaded, printed, asked, void := labels[0], labels[1], labels[2], labels[3]
	b.void(t, labelsPath+"/"+void)

	b.sql(t, `ALTER TABLE piece_fetches RENAME TO away`)
	for _, id := range []string{downloaded, downloaded, void} {
		require.Equal(t, http.StatusOK, b.do(t, http.MethodGet, labelsPath+"/"+id+"/document", "").status)
	}
	b.do(t, http.MethodHead, labelsPath+"/"+asked+"/document", "")
	b.print(t, "zpl", []string{asked, void}).requireProblem(t, problem.LabelsNotPrintable)
	require.Equal(t, http.StatusOK, b.print(t, "zpl", []string{printed}).status)
	require.Error(t, b.api.core.Fetches.Flush(t.Context()))

	b.sql(t, `ALTER TABLE away RENAME TO piece_fetches`)
	stopped, stop := context.WithCancel(t.Context())
	stop()
	b.api.core.Fetches.Run(stopped)
	require.ElementsMatch(t, []string{downloaded, printed}, testdb.Column[string](t, b.pool, `SELECT label_id::text FROM piece_fetches`))
}
