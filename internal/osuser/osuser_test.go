package osuser

import (
	"testing"

	"github.com/stretchr/testify/require"

	"waybill/test"
)

func TestMain(m *testing.M) { test.Main(m) }

func TestPersonIsNeverASharedAccount(t *testing.T) {
	t.Parallel()
	byAda := map[string]string{"SUDO_USER": "ada", "SUDO_UID": "1000"}
	for name, tt := range map[string]struct {
		account     Account
		env         map[string]string
		want, error string
	}{
		"a person":              {account: Account{"eve", 1001}, want: "eve"},
		"sudo to a person":      {account: Account{"eve", 1001}, env: byAda, want: "eve"},
		"sudo to root":          {account: Account{"root", 0}, env: byAda, want: "ada"},
		"sudo to the service":   {account: Account{"waybill", 998}, env: byAda, want: "ada"},
		"root":                  {account: Account{"root", 0}, error: `"root" does not identify a person`},
		"sudo from root":        {account: Account{"waybill", 998}, env: map[string]string{"SUDO_USER": "root", "SUDO_UID": "0"}, error: `"waybill"`},
		"another service":       {account: Account{"postgres", 105}, error: `"postgres"`},
		"one of Waybill's own":  {account: Account{"reconcile", 1002}, error: `"reconcile"`},
		"a container's account": {account: Account{UID: 65532}, error: "no user name"},
	} {
		person, err := tt.account.Person(func(name string) string { return tt.env[name] })
		require.Equal(t, tt.want, person, name)
		if tt.error == "" {
			require.NoError(t, err, name)
		} else {
			require.ErrorContains(t, err, tt.error, name)
		}
	}
}
