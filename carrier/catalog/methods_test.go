package catalog

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// methodAccounts has seven lines. Loading opens no connection.
const methodAccounts = `default_carrier: ups
carriers:
  - {kind: ups, account: A12345, secret_env: KEY, options: {client_id: id}}
  - {kind: ups, name: acme, account: B12345, secret_env: KEY, options: {client_id: id}, callers: [acme]}
  - {kind: ups, name: test, account: C12345, secret_env: KEY, options: {client_id: id}, sandbox: true}
  - {kind: http, name: courier, account: D, secret_env: KEY, base_url: "http://127.0.0.1:1"}
methods:
`

func TestMalformedMethodsAreRefused(t *testing.T) {
	t.Parallel()
	const ground = `{carrier: ups, service: "03"}`
	for method, want := range map[string]string{
		`m: {choices: [{carrier: upss, service: "03"}]}`:          `choices: carrier: must be one of acme, courier, test, ups. Did you mean "ups"?`,
		`m: {choices: [{carrier: ups, service: grund}]}`:          `Did you mean "ground"?`,
		`m: {choices: [{carrier: courier}]}`:                      "service: is required",
		`m: {choices: [{carrier: ups, service: "03", price: 1}]}`: "price",
		`m: {choices: []}`: "choices: must list 1 to 5",
		`m:`:               "choices: must list 1 to 5",
		`m: {choices: [` + strings.Repeat(ground+", ", 5) + ground + `]}`: "choices: must list 1 to 5",
		`m: {choices: [` + ground + `, {carrier: ups, service: ground}]}`: "ups ground is listed twice",
		`m: {choices: [{carrier: test, service: "03"}, ` + ground + `]}`:  "test sells test labels, and another choice sells real ones",
		`m: {strategy: cheap, choices: [` + ground + `]}`:                 "strategy: must be one of in_order, cheapest",
		`m: {max_transit_days: 2, choices: [` + ground + `]}`:             "max_transit_days: needs strategy: cheapest",
		`m: {strategy: cheapest, max_transit_days: 0}`:                    "max_transit_days: must be at least 1",
		`Next Day: {choices: [` + ground + `]}`:                           "the name must be",
		strings.Repeat("a", 65) + `: {choices: [` + ground + `]}`:         "the name must be",
	} {
		_, err := Load(write(t, methodAccounts+"  "+method), testKey)
		require.ErrorContains(t, err, want, method)
		require.ErrorContains(t, err, "line 8", method)
	}
}

func TestAMethodHasOnlyTheCallersChoices(t *testing.T) {
	t.Parallel()
	c, err := Load(write(t, methodAccounts+`
  standard: {strategy: cheapest, max_transit_days: 3, choices: [{carrier: acme, service: 03}, {carrier: ups, service: ground}]}
  own: {choices: [{carrier: acme, service: "01"}]}`), testKey)
	require.NoError(t, err)
	c, err = c.WithIDs(map[string]string{"ups": "old", "old": "old"})
	require.NoError(t, err)
	require.Equal(t, []Method{
		{"own", InOrder, 0, []Choice{{"acme", "01"}}},
		{"standard", Cheapest, 3, []Choice{{"acme", "03"}, {"ups", "03"}}},
	}, c.For("acme").Methods())
	require.Equal(t, []Method{{"standard", Cheapest, 3, []Choice{{"ups", "03"}}}}, c.For("bolt").Methods())
	require.Equal(t, "must be one of standard", c.For("bolt").NotAMethod("owm"))
	require.Equal(t, `must be one of own, standard. Did you mean "own"?`, c.For("acme").NotAMethod("owm"))
}

// A connector may turn out to be a sandbox, so the file is valid. Until then, it counts as a production account.
func TestAMethodOmitsTestAccountsBesideAConnector(t *testing.T) {
	t.Parallel()
	c, err := Load(write(t, strings.Replace(methodAccounts, "account: D,", "account: D, callers: [acme],", 1)+
		`  m: {choices: [{carrier: test, service: "03"}, {carrier: courier, service: any}]}`), testKey)
	require.NoError(t, err)
	require.Equal(t, []Method{{"m", InOrder, 0, []Choice{{"courier", "any"}}}}, c.For("acme").Methods())
	require.Empty(t, c.For("bolt").Methods())
}

func TestProcessesCompareTheirMethods(t *testing.T) {
	t.Parallel()
	hashes := map[string]bool{}
	for _, days := range []string{"2", "2", "3"} {
		c, err := Load(write(t, methodAccounts+`  m: {strategy: cheapest, max_transit_days: `+days+`, choices: [{carrier: ups, service: "03"}]}`), testKey)
		require.NoError(t, err)
		hashes[c.DefaultsHash()] = true
	}
	require.Len(t, hashes, 2)
	c, err := Load(write(t, methodAccounts), testKey)
	require.NoError(t, err)
	require.Equal(t, hash("ups", ""), c.DefaultsHash(), "a file without methods must match the previous release's")
}
