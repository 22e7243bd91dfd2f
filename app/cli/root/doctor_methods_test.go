package root

import (
	"testing"

	"github.com/stretchr/testify/require"

	"waybill/test/testfile"
)

func TestDoctorChecksMethodsAgainstAConnectorsDeclaration(t *testing.T) {
	t.Parallel()
	p, base := newProbed(t), startSimulator(t, "key")
	p.env["KEY"], p.env["WAYBILL_CARRIERS"] = "key", testfile.Temp(t, "carriers.yaml", `
default_carrier: courier
carriers:
  - {kind: http, name: courier, account: A, secret_env: KEY, base_url: "`+base+`"}
  - {kind: http, name: down, account: B, secret_env: KEY, base_url: "`+base+`/nothing"}
  - {kind: sim, secret_env: KEY, base_url: "`+base+`"}
methods:
  good: {choices: [{carrier: courier, service: ground}]}
  typo: {choices: [{carrier: courier, service: grund}]}
  mixed: {choices: [{carrier: sim, service: ground}, {carrier: courier, service: ground}]}
  unknown: {choices: [{carrier: down, service: ground}]}`)
	out := p.run("doctor")
	require.Contains(t, out, "ok    method good\n")
	require.Regexp(t, `FAIL  method typo: .*Did you mean "ground"`, out)
	require.Regexp(t, `FAIL  method mixed: .*sim sells test labels`, out)
	require.Regexp(t, `warn  method unknown: .*connector has not responded`, out)
}
