//go:build objects

package e2e

import (
	"fmt"
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"
	"uuid"

	"github.com/minio/minio-go/v7"
	"github.com/stretchr/testify/require"

	"waybill/carrier"
	"waybill/simulator"
	"waybill/storage/document"
	"waybill/storage/objectstore"
	"waybill/test/seaweed"
	"waybill/test/testdb"
)

// TestObjectStorage enables S3 on an installation with documents, erases an order, and stops the server.
func TestObjectStorage(t *testing.T) {
	t.Parallel()
	server := seaweed.Start(t)
	location := server.URL + "/" + seaweed.Bucket + "/labels?region=" + seaweed.Region
	env := map[string]string{
		"WAYBILL_DOCUMENT_STORE": location, "AWS_ACCESS_KEY_ID": seaweed.AccessKey, "AWS_SECRET_ACCESS_KEY": seaweed.SecretKey,
	}
	bucket, err := objectstore.New(objectstore.Config{URL: location, Getenv: func(name string) string { return env[name] }})
	require.NoError(t, err)
	list := func(after string, limit int) []string {
		keys, err := bucket.List(t.Context(), after, limit)
		require.NoError(t, err)
		return keys
	}
	s := newStack(t, startCarrier(t, simulator.Faults{Mode: simulator.Keyed}, hooks{}), settings{class: simulator.Keyed})
	download := func(order int) answer {
		id := testdb.Value[string](t, s.db, `SELECT label_id::text FROM labels WHERE order_id = $1`, order)
		a, err := s.do(t.Context(), "GET", s.api().URL+"/v1/labels/"+id+"/document", "")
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
	plain.Kill()
	for _, want := range []string{"Moved 1 ", "Moved 0 "} {
		move := command(t, s.env, "worker", "documents", "move")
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
	s.awaitCount(0, `SELECT count(*) FROM document_deletions`)
	require.Equal(t, keys[1:], list("", 10))

	server.Stop()
	buy(3)
	require.Equal(t, 1, s.count(inPostgres))
	require.Equal(t, http.StatusServiceUnavailable, download(2).status)
	require.Contains(t, string(download(2).body), "object storage")
}

// TestObjectStorageChange moves to another prefix with other credentials, acknowledges a restore, and loses an object.
func TestObjectStorageChange(t *testing.T) {
	t.Parallel()
	server := seaweed.Start(t)
	url := func(prefix, credentials string) string {
		return server.URL + "/" + seaweed.Bucket + "/" + prefix + "?region=" + seaweed.Region + "&credentials=" + credentials
	}
	keys := func(prefix string) (keys []string) {
		for object := range server.Client.ListObjectsIter(t.Context(), seaweed.Bucket, minio.ListObjectsOptions{Prefix: prefix + "/2", Recursive: true}) {
			require.NoError(t, object.Err)
			keys = append(keys, object.Key)
		}
		return keys
	}
	s := newStack(t, startCarrier(t, simulator.Faults{Mode: simulator.Keyed}, hooks{}), settings{class: simulator.Keyed})
	s.restrict()
	base := s.env
	configure := func(store string, credentials ...string) {
		s.env = append(slices.Clone(base), "WAYBILL_DOCUMENT_STORE="+store)
		for _, name := range credentials {
			s.env = append(s.env, name+"_ACCESS_KEY_ID="+seaweed.AccessKey, name+"_SECRET_ACCESS_KEY="+seaweed.SecretKey)
		}
	}
	worker := func(succeeds bool, args ...string) string {
		cmd := command(t, s.envOf("worker"), "worker", args...)
		out, err := cmd.CombinedOutput()
		require.Equal(t, succeeds, err == nil, string(out))
		return string(out)
	}
	var api *process
	download := func(order int) answer {
		id := s.text(fmt.Sprintf(`SELECT label_id::text FROM labels WHERE order_id = %d`, order))
		a, err := s.do(t.Context(), "GET", api.URL+"/v1/labels/"+strings.TrimSpace(id)+"/document", "")
		require.NoError(t, err)
		return a
	}
	audit := []string{"--actor", "ops", "--why", "test"}

	configure(url("old", "OLD"), "OLD")
	api = s.startAPI()
	old := s.startWorker()
	require.NoError(t, s.submitAll(1, 4))
	s.awaitCount(3, `SELECT count(object_key) FROM label_documents`)
	want := download(2).body
	old.terminate()

	configure(url("new", "NEW"), "NEW")
	require.Contains(t, worker(false, "work"), "set OLD_ACCESS_KEY_ID")
	configure(url("new", "NEW"), "OLD", "NEW")
	api = s.startAPI()
	s.startWorker()
	require.Equal(t, want, download(2).body)
	s.operate(append([]string{"erase", "1"}, audit...)...)
	forget := append([]string{"documents", "forget", url("old", "OLD")}, audit...)
	require.Contains(t, worker(false, forget...), "still has documents")
	require.Contains(t, worker(true, "documents", "move", "--keep-old=0"), "Moved 2 ")
	s.awaitCount(0, `SELECT count(*) FROM document_deletions`)
	require.Empty(t, keys("old"))
	worker(true, forget...)
	require.Equal(t, want, download(2).body)

	s.operate(append([]string{"recovery", "dismiss"}, audit...)...)
	s.operate(append([]string{"erase", "3"}, audit...)...)
	s.awaitCount(1, `SELECT count(*) FROM document_stores WHERE state = 'restored'`)
	require.Regexp(t, `(?s)State: restored.*take-over.*Queued deletions: 1`, worker(true, "documents", "status"))
	require.Contains(t, worker(false, "documents", "move"), "take-over")
	require.Len(t, keys("new"), 2)
	worker(true, append([]string{"documents", "take-over", "--force"}, audit...)...)
	s.awaitCount(0, `SELECT count(*) FROM document_deletions`)
	require.Len(t, keys("new"), 1)

	require.NoError(t, server.Client.RemoveObject(t.Context(), seaweed.Bucket, keys("new")[0], minio.RemoveObjectOptions{}))
	require.Contains(t, string(download(2).body), `"code":"document_missing"`)
	require.Contains(t, s.metrics(api), "waybill_documents_missing_total 1")
}

// TestObjectStorageInUse points a second database at the prefix of a running installation.
func TestObjectStorageInUse(t *testing.T) {
	t.Parallel()
	location := seaweed.Start(t).URL + "/" + seaweed.Bucket + "/labels?region=" + seaweed.Region
	env := map[string]string{
		"WAYBILL_DOCUMENT_STORE": location, "AWS_ACCESS_KEY_ID": seaweed.AccessKey, "AWS_SECRET_ACCESS_KEY": seaweed.SecretKey,
	}
	install := func(state string) *stack {
		s := newStack(t, startCarrier(t, simulator.Faults{Mode: simulator.Keyed}, hooks{}), settings{class: simulator.Keyed})
		for name, value := range env {
			s.env = append(s.env, name+"="+value)
		}
		s.startWorker()
		s.awaitCount(1, `SELECT count(*) FROM document_stores WHERE state = '`+state+`'`)
		return s
	}
	original, other := install("owner"), install("other_owner")

	takeOver := command(t, other.env, "worker", "documents", "take-over", "--actor", "ops", "--why", "test")
	out, err := takeOver.CombinedOutput()
	require.Error(t, err)
	require.Contains(t, string(out), "another database is using")

	// Only the owner uploads documents.
	for s, uploads := range map[*stack]bool{original: true, other: false} {
		stores, err := objectstore.New(objectstore.Config{DB: s.db, Now: time.Now, URL: location, Getenv: func(name string) string { return env[name] }})
		require.NoError(t, err)
		store := document.NewStore(s.db, stores, time.Now)
		_, err = store.Move(t.Context())
		require.NoError(t, err)
		files := document.Files(uuid.New(), carrier.Document{Format: carrier.PDF, Content: []byte("%PDF")}, nil)
		require.NoError(t, store.Stage(t.Context(), files, time.Minute))
		require.Equal(t, uploads, document.Size(files) == 0)
	}
}
