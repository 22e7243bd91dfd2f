package suggest_test

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"waybill/internal/suggest"
	"waybill/test"
)

func TestMain(m *testing.M) { test.Main(m) }

func TestNearest(t *testing.T) {
	t.Parallel()
	names := []string{"service", "secret_env", "secret_file", "ship_to", "ups", "usps", "id", "postal_code", "limit_cents", "warn"}
	for typed, want := range map[string]string{
		"servce": "service", "secret_evn": "secret_env", "secretfile": "secret_file", "shipTo": "ship_to",
		"zip": "postal_code", "Zip_Code": "postal_code", "province": "", "limit_c": "limit_cents", "warning": "warn", "secret": "", "se": "",
		"UPS": "ups", "upss": "ups", "colour": "", "": "", "x": "", "ip": "", strings.Repeat("service", 100): "",
	} {
		got, found := suggest.Nearest(typed, names)
		require.Equal(t, want, got, typed)
		require.Equal(t, want != "", found, typed)
	}
}

func TestHint(t *testing.T) {
	t.Parallel()
	require.Equal(t, ` Did you mean "service"?`, suggest.Hint("servce", []string{"service"}))
	require.Empty(t, suggest.Hint("weight", []string{"service"}))
}
