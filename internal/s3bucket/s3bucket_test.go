package s3bucket

import (
	"io/fs"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"waybill/test"
)

func TestMain(m *testing.M) { test.Main(m) }

func echo(name string) string { return name }

// Signing a URL sends no request when the region is known.
func TestHostIsKept(t *testing.T) {
	t.Parallel()
	for _, host := range []string{"s3.eu-west-1.amazonaws.com", "s3.dualstack.eu-west-1.amazonaws.com"} {
		b, err := Open("https://"+host+"/labels/prod?region=eu-west-1", echo)
		require.NoError(t, err)
		signed, err := b.client.PresignedGetObject(t.Context(), b.name, "key", time.Minute, nil)
		require.NoError(t, err)
		require.Equal(t, "labels."+host, signed.Host)
	}
}

func TestLocation(t *testing.T) {
	t.Parallel()
	for _, url := range []string{"https://s3.test/b/p", "http://S3.test:80/b/p/", "https://s3.test:443/b/p?region=x&credentials=R2"} {
		location, err := Location(url)
		require.NoError(t, err)
		require.Equal(t, "s3.test/b/p", location)
	}
	for _, url := range []string{"s3://b/p", "https://s3.test/", "https://id:hunter2@s3.test/b", "https://s3.test/b?secret=hunter2"} {
		_, err := Location(url)
		require.Error(t, err)
		require.NotContains(t, err.Error(), "hunter2")
	}
}

func TestNamedCredentials(t *testing.T) {
	t.Parallel()
	_, err := Open("https://s3.test/b?credentials=R2", func(name string) string {
		if strings.HasPrefix(name, "AWS_") {
			return "set"
		}
		return ""
	})
	require.ErrorContains(t, err, "set R2_ACCESS_KEY_ID and R2_SECRET_ACCESS_KEY")
}

func TestOnlyAMissingKeyDoesNotExist(t *testing.T) {
	t.Parallel()
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		code := "NoSuchKey"
		if strings.HasPrefix(r.URL.Path, "/typo/") {
			code = "NoSuchBucket"
		}
		w.WriteHeader(http.StatusNotFound)
		_, _ = w.Write([]byte("<Error><Code>" + code + "</Code></Error>"))
	}))
	t.Cleanup(server.Close)
	get := func(bucket string) error {
		b, err := Open(server.URL+"/"+bucket+"?region=x", echo)
		require.NoError(t, err)
		_, err = b.Get(t.Context(), "key")
		require.Error(t, err)
		return err
	}
	require.ErrorIs(t, get("labels"), fs.ErrNotExist)
	require.NotErrorIs(t, get("typo"), fs.ErrNotExist)
}
