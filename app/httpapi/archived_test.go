package httpapi

import (
	"net/http"
	"os"
	"testing"

	"github.com/stretchr/testify/require"

	"waybill/outbox/problem"
	"waybill/storage/archive/archivetest"
)

func TestArchivedOrder(t *testing.T) {
	t.Parallel()
	b := setup(t)
	o := b.order()
	id := b.accepted(t, o)
	saved, label := b.purchase(t, id, "%PDF")
	path, intent := labelsPath+"/"+label.String(), intentsPath+"/"+id.String()
	before := b.get(t, path)
	b.sql(t, archivetest.Backdate)
	folder := t.TempDir()
	require.Equal(t, 1, archivetest.Run(t, archivetest.New(t, b.pool, folder)))

	require.Equal(t, saved, b.post(t, o).body)
	require.Equal(t, before.body, b.get(t, path).body)
	require.Equal(t, http.StatusNotModified, b.get(t, path, header("If-None-Match", before.header.Get("ETag"))).status)
	require.Contains(t, b.get(t, intent).body, `"erased":true`)
	b.get(t, path+"/document").requireProblem(t, problem.DocumentExpired)
	b.get(t, path+"/forms").requireProblem(t, problem.DocumentExpired)
	require.Contains(t, b.ask(t, "POST /v1/prints", `{"format": "pdf", "ids": ["`+label.String()+`"]}`).body, `"expired"`)
	for route, body := range map[string]string{
		"PATCH " + path: `{"weight_g": 900}`, "PUT " + path + "/hold": `{"on": true}`, "DELETE " + path: "", "DELETE " + intent: "",
	} {
		b.ask(t, route, body).requireProblem(t, problem.LabelArchived)
	}

	require.NoError(t, os.RemoveAll(folder))
	b.post(t, o).requireProblem(t, problem.Unavailable)
	b.get(t, path).requireProblem(t, problem.Unavailable)
	b.accepted(t, b.order())
}
