package api

import (
	"net/http"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"waybill/migrations"
	"waybill/test/testdb"
)

func TestServeClosesAMonthWithTheAPIRole(t *testing.T) {
	t.Parallel()
	url := testdb.URL(t)
	owner := testdb.Pool(t, url)
	role := testdb.Role(t, owner)
	require.NoError(t, migrations.Grant(t.Context(), owner, migrations.Roles{API: role}))
	_, key, _ := execute(t.Context(), map[string]string{"DATABASE_URL": url}, "keys", "create", "--caller", "books", "--scopes", "finance:write")
	addr, _, _ := serve(t, map[string]string{
		"DATABASE_URL": testdb.As(url, role), "WAYBILL_CARRIERS": carriersFile(t),
		"WAYBILL_API_ADDR": "127.0.0.1:0", "WAYBILL_ADMIN_ADDR": "127.0.0.1:0",
	})
	r, err := http.NewRequestWithContext(t.Context(), http.MethodPut, "http://"+addr+"/v1/months/2020-01/close", strings.NewReader(`{"actor": "ann"}`))
	require.NoError(t, err)
	r.Header = http.Header{"Authorization": {"Bearer " + strings.TrimSpace(key)}, "Content-Type": {"application/json"}}
	got, err := http.DefaultClient.Do(r)
	require.NoError(t, err)
	defer got.Body.Close()
	require.Equal(t, http.StatusCreated, got.StatusCode)
}
