package httpapi

import (
	"encoding/json/v2"
	"net/http"
	"slices"
	"testing"
	"uuid"

	"github.com/stretchr/testify/require"

	"waybill/order/printing/printingtest"
	"waybill/outbox/problem"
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
