package root

import (
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"waybill/test/testdb"
)

func TestDoctorChecksStorage(t *testing.T) {
	t.Parallel()
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("Last-Modified", "Sun, 01 Mar 2026 02:00:00 GMT")
		switch strings.Split(r.URL.Path, "/")[1] {
		case "taken":
			_, _ = w.Write([]byte(`{"owner": "another", "generation": 1, "token": "t"}`))
		case "empty":
			http.Error(w, "<Error><Code>NoSuchKey</Code></Error>", http.StatusNotFound)
		default:
			http.Error(w, "<Error><Code>NoSuchBucket</Code></Error>", http.StatusNotFound)
		}
	}))
	t.Cleanup(server.Close)
	env := map[string]string{"DATABASE_URL": testdb.URL(t), "AWS_ACCESS_KEY_ID": "id", "AWS_SECRET_ACCESS_KEY": "secret"}
	for store, want := range map[string]string{
		"":                             `ok    document storage\nFAIL  configuration`,
		"s3://bucket":                  `FAIL  document storage: WAYBILL_DOCUMENT_STORE: expected a URL`,
		server.URL + "/empty?region=x": `warn  document store .*/empty: no worker has checked`,
		server.URL + "/taken?region=x": `FAIL  document store .*/taken: the marker belongs to another database`,
		server.URL + "/typo?region=x":  `FAIL  document store .*/typo: reading waybill-owner.json`,
	} {
		var out strings.Builder
		env["WAYBILL_DOCUMENT_STORE"] = store
		Run(t.Context(), []string{"doctor"}, func(name string) string { return env[name] }, &out, &out)
		require.Regexp(t, want, out.String())
	}
}
