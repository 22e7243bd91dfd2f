package root

import (
	"net/http"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/jackc/pgx/v5/pgxpool"
	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kfake"
	"github.com/twmb/franz-go/pkg/kmsg"

	"waybill/storage/archive/archiver"
	"waybill/storage/lineage"
	"waybill/storage/objectstore"
	"waybill/test/gcsrig"
	"waybill/test/kafkarig"
	"waybill/test/testdb"
)

// probed is an installation whose stores and brokers doctor tries.
type probed struct {
	t   *testing.T
	env map[string]string
	db  *pgxpool.Pool
}

func newProbed(t *testing.T) probed {
	t.Helper()
	url := testdb.URL(t)
	return probed{t, map[string]string{"DATABASE_URL": url, "AWS_ACCESS_KEY_ID": "id", "AWS_SECRET_ACCESS_KEY": "secret"}, testdb.Pool(t, url)}
}

func (p probed) getenv(name string) string { return p.env[name] }

func (p probed) run(args ...string) string {
	var out strings.Builder
	Run(p.t.Context(), args, p.getenv, &out, &out)
	return out.String()
}

// ownDocuments does what a worker does when it starts.
func (p probed) ownDocuments(url string) {
	p.env["WAYBILL_DOCUMENT_STORE"] = url
	stores, err := objectstore.New(objectstore.Config{DB: p.db, Now: time.Now, URL: url, Getenv: p.getenv})
	require.NoError(p.t, err)
	require.NoError(p.t, stores.AwaitOwned(p.t.Context()))
	_, err = p.db.Exec(p.t.Context(), `UPDATE document_stores SET checked_at = now() + interval '1 hour'`) // The proof outlasts the test.
	require.NoError(p.t, err)
}

func (p probed) ownArchive(location string) {
	a, err := archiver.New(p.db, archiver.Settings{Archive: location, ArchiveAfterDays: 90}, p.getenv)
	require.NoError(p.t, err)
	require.NoError(p.t, a.Run(p.t.Context(), func(archiver.Progress) error { return nil }))
}

func TestDoctorTriesEveryOperationOfTheStores(t *testing.T) {
	t.Parallel()
	isProbe := func(r *http.Request, method string) bool {
		return r.Method == method && strings.Contains(r.URL.Path, "waybill-probe-")
	}
	for name, c := range map[string]struct {
		refuses func(r *http.Request, deletes int) bool
		code    string
		want    string // with STORE for the name of the check
		left    int
	}{
		"Working": {refuses: func(*http.Request, int) bool { return false }, want: `ok    STORE\n`},
		"ReadOnly": {
			func(r *http.Request, _ int) bool { return r.Method != http.MethodGet }, "AccessDenied", `warn  STORE: this process may not write`, 0,
		},
		"Full":  {func(r *http.Request, _ int) bool { return isProbe(r, http.MethodPut) }, "QuotaExceeded", `FAIL  STORE: putting`, 0},
		"NoGet": {func(r *http.Request, _ int) bool { return isProbe(r, http.MethodGet) }, "AccessDenied", `FAIL  STORE: getting`, 0},
		"NoList": {
			func(r *http.Request, _ int) bool { return r.URL.Query().Has("list-type") },
			"AccessDenied", `FAIL  STORE: listing`, 0,
		},
		"NoDelete": {func(r *http.Request, _ int) bool { return isProbe(r, http.MethodDelete) }, "AccessDenied", `FAIL  STORE: deleting \S+:`, 2},
		"NoSecondDelete": {
			func(r *http.Request, deletes int) bool { return isProbe(r, http.MethodDelete) && deletes > 1 }, "Gone", `FAIL  STORE: deleting \S+ again`, 0,
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			p, server := newProbed(t), gcsrig.Start(t)
			p.ownDocuments(server.Location("documents"))
			p.ownArchive(server.Location("history"))
			server.Put("history/_waybill-archive.json", `{"latest": ""}`)
			before, deletes := server.Keys(), map[string]int{}
			server.Refuse(func(r *http.Request) (int, string) {
				if r.Method == http.MethodDelete {
					deletes[r.URL.Path]++
				}
				if c.refuses(r, deletes[r.URL.Path]) {
					return http.StatusForbidden, c.code
				}
				return 0, ""
			})
			out := p.run("doctor")
			for _, store := range []string{`writing to document store \S+/documents`, `writing to the archive`} {
				require.Regexp(t, strings.ReplaceAll(c.want, "STORE", store), out)
			}
			keys := server.Keys()
			require.Len(t, keys, len(before)+c.left)
			documents, _ := objectstore.ParseKeys(keys)
			require.Empty(t, documents, "a test object is not a document")
		})
	}
}

func TestDoctorWritesOnlyToStoresThatTheDatabaseOwns(t *testing.T) {
	t.Parallel()
	for name, arrange := range map[string]func(probed, *gcsrig.Server){
		"Unused": func(p probed, server *gcsrig.Server) {
			p.env["WAYBILL_DOCUMENT_STORE"], p.env["WAYBILL_ARCHIVE"] = server.Location("documents"), server.Location("history")
		},
		"TakenOver": func(p probed, server *gcsrig.Server) {
			p.ownDocuments(server.Location("documents"))
			p.ownArchive(server.Location("history"))
			server.Put("documents/"+objectstore.MarkerKey, `{"owner": "another", "generation": 9, "token": "t"}`)
			server.Put("history/_waybill-archive.json", `{"latest": "unknown"}`)
		},
		"MayBeACopy": func(p probed, server *gcsrig.Server) {
			p.ownDocuments(server.Location("documents"))
			p.ownArchive(server.Location("history"))
			require.NoError(p.t, lineage.Raise(p.t.Context(), p.db, "a test"))
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			p, server := newProbed(t), gcsrig.Start(t)
			arrange(p, server)
			before := server.Writes()
			out := p.run("doctor")
			require.Contains(t, out, "warn  writing to the archive: not tried")
			require.NotContains(t, out, "ok    writing to")
			require.Equal(t, before, server.Writes())
		})
	}
}

func TestDoctorLeavesAnArchiveFolderAsItWas(t *testing.T) {
	t.Parallel()
	p, folder := newProbed(t), t.TempDir()
	p.ownArchive(folder)
	require.Contains(t, p.run("doctor"), "ok    writing to the archive\n")
	entries, err := os.ReadDir(folder)
	require.NoError(t, err)
	require.Empty(t, entries)
}

func TestDoctorFailsIfEventsCannotBePublished(t *testing.T) {
	t.Parallel()
	p, hub := newProbed(t), kafkarig.NewEventHubs(t)
	p.env["WAYBILL_KAFKA_BROKERS"] = hub.Brokers[0]
	p.run("keys", "create", "--caller=shop", "--scopes=labels:read")
	p.run("webhooks", "create", "--caller=shop", "--kafka-topic", hub.Name)
	require.Contains(t, p.run("doctor"), "ok    kafka topic label-events\nok    publishing to kafka topic label-events\n")

	hub.Cluster.Fault(kfake.Fault{Keys: []kmsg.Key{kmsg.Produce}, Count: -1, Err: kerr.UnsupportedForMessageFormat})
	require.Contains(t, p.run("doctor"), "FAIL  publishing to kafka topic label-events: partition 0 on broker 0: UNSUPPORTED_FOR_MESSAGE_FORMAT")
	require.Zero(t, hub.Stored())
}
