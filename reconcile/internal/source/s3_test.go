package source

import (
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"waybill/test/gcsrig"
)

func TestS3UsesAnIAMRole(t *testing.T) {
	role := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		_, _ = io.WriteString(w, `{"AccessKeyId": "role-id", "SecretAccessKey": "secret", "Token": "role-token", "Expiration": "2099-01-01T00:00:00Z"}`)
	}))
	t.Cleanup(role.Close)
	// The client reads the process's environment. These values leave it no source of credentials but the mock.
	t.Setenv("AWS_CONTAINER_CREDENTIALS_FULL_URI", role.URL)
	for _, name := range []string{
		"AWS_WEB_IDENTITY_TOKEN_FILE", "AWS_CONTAINER_CREDENTIALS_RELATIVE_URI", "AWS_CONTAINER_AUTHORIZATION_TOKEN", "AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE",
	} {
		t.Setenv(name, "")
	}
	server := gcsrig.Start(t)
	server.Put("in/march.csv", "lines")
	server.Refuse(func(r *http.Request) (int, string) {
		if !strings.Contains(r.Header.Get("Authorization"), "Credential=role-id/") || r.Header.Get("X-Amz-Security-Token") != "role-token" {
			return http.StatusForbidden, "AccessDenied"
		}
		return 0, ""
	})
	s := &S3{Endpoint: server.URL, Region: "auto", Bucket: gcsrig.Bucket, Prefix: "in/", Auth: "iam"}
	require.NoError(t, s.Validate())
	files := map[string]string{}
	require.NoError(t, s.Each(t.Context(), func(string) string { return "" }, func(f File) error {
		r, err := f.Open()
		require.NoError(t, err)
		defer r.Close()
		content, err := io.ReadAll(r)
		files[f.Name] = string(content)
		return err
	}))
	require.Equal(t, map[string]string{"in/march.csv": "lines"}, files)
}

func TestS3RefusesUnclearCredentials(t *testing.T) {
	t.Parallel()
	for want, s := range map[string]S3{
		"auth must be iam":      {Auth: "role"},
		"remove access_key_env": {Auth: "iam", SecretKeyEnv: "KEY"},
	} {
		s.Endpoint, s.Bucket = "https://s3.test", "finance"
		require.ErrorContains(t, s.Validate(), want)
	}
}
