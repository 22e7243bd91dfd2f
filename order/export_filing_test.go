package order

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestB13AIsFingerprintedOnlyWhenGiven(t *testing.T) {
	t.Parallel()
	for given, want := range map[string]string{
		`{"exemption":"30.36"}`:                                `{"exemption":"30.36"}`,
		`{"exemption":"30.36","b13a":null,"b13a_number":""}`:   `{"exemption":"30.36"}`,
		`{"b13a_number":"7654321","b13a":"summary_reporting"}`: `{"b13a":"summary_reporting","b13a_number":"7654321"}`,
	} {
		order := mustDecode(t, `{"customs":{"export_filing":`+given+`}}`)
		require.Contains(t, string(order.canonical()), `"export_filing":`+want+`}`)
	}
}
