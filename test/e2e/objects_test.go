//go:build objects

package e2e

import (
	"net/http"
	"os/exec"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"

	"waybill/carrier/sim/simserver"
	"waybill/document/s3"
	"waybill/test/seaweed"
)

// TestObjectStorage enables S3 on an installation with documents, erases an order, and stops the server.
func TestObjectStorage(t *testing.T) {
	t.Parallel()
	server := seaweed.Start(t)
	location := server.URL + "/" + seaweed.Bucket + "/labels?region=" + seaweed.Region
	env := map[string]string{
		"WAYBILL_DOCUMENT_STORE": location, "AWS_ACCESS_KEY_ID": seaweed.AccessKey, "AWS_SECRET_ACCESS_KEY": seaweed.SecretKey,
	}
	bucket, err := s3.Settings{DocumentStore: location}.Objects(func(name string) string { return env[name] })
	require.NoError(t, err)
	list := func(after string, limit int) []string {
		keys, err := bucket.List(t.Context(), after, limit)
		require.NoError(t, err)
		return keys
	}
	s := newStack(t, startCarrier(t, simserver.Faults{Mode: simserver.Keyed}, hooks{}), settings{class: simserver.Keyed})
	download := func(order int) answer {
		var id string
		require.NoError(t, s.db.QueryRow(t.Context(), `SELECT label_id::text FROM labels WHERE order_id = $1`, order).Scan(&id))
		a, err := s.do(t.Context(), "GET", s.api().url+"/v1/labels/"+id+"/document", "")
		require.NoError(t, err)
		return a
	}
	buy := func(order int) answer {
		_, err := s.submit(t.Context(), orderOf(order))
		require.NoError(t, err)
		s.awaitCount(order, `SELECT count(*) FROM labels`)
		a := download(order)
		require.Equal(t, http.StatusOK, a.status)
		return a
	}
	const inPostgres = `SELECT count(content) FROM label_documents`

	plain := s.startWorker()
	for name, value := range env {
		s.env = append(s.env, name+"="+value)
	}
	s.startAPI()
	first := buy(1)
	plain.kill()
	for _, want := range []string{"Moved 1 ", "Moved 0 "} {
		move := exec.CommandContext(t.Context(), filepath.Join(binaries, "worker"), "documents", "move")
		move.Env = s.env
		out, err := move.CombinedOutput()
		require.NoError(t, err, string(out))
		require.Contains(t, string(out), want)
	}
	require.Equal(t, first.body, download(1).body)

	s.startWorker()
	buy(2)
	s.awaitCount(0, inPostgres)
	keys := list("", 10)
	require.Len(t, keys, 2)
	require.Equal(t, keys[:1], list("", 1))
	require.Equal(t, keys[1:], list(keys[0], 10))

	s.operate("erase", "1", "--actor", "ops", "--why", "customer request")
	require.Equal(t, http.StatusGone, download(1).status)
	s.awaitCount(0, `SELECT count(*) FROM object_deletions`)
	require.Equal(t, keys[1:], list("", 10))

	server.Stop()
	buy(3)
	require.Equal(t, 1, s.count(inPostgres))
	require.Equal(t, http.StatusServiceUnavailable, download(2).status)
}
