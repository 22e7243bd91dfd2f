package command_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"waybill/internal/command"
)

type periods struct {
	Keep   time.Duration  `env:"TEST_KEEP" default:"7d"`
	Expiry *time.Duration `default:"1s"`
}

func (c periods) Run(p *command.Process) error {
	_, err := fmt.Fprint(p.Stdout, c.Keep, c.Expiry)
	return err
}

func TestFlagsAndVariablesTakeDays(t *testing.T) {
	t.Parallel()
	for _, tt := range []struct {
		variable, args, want string
		status               int
	}{
		{"", "", "168h0m0s 1s", command.OK},
		{"1d12h", "--expiry 90d", "36h0m0s 2160h0m0s", command.OK},
		{"", "--keep=0", "0s 1s", command.OK},
		{"", "--keep=90", `--keep: "90" must be a duration with a unit, such as 30s, 5m, 24h or 90d`, command.Usage},
		{"", "--expiry=200000d", `--expiry: "200000d" must be at most 106751d`, command.Usage},
		{"2w", "", "TEST_KEEP must be a duration with a unit, such as 30s, 5m, 24h or 90d.", command.Usage},
		{"200000d", "", "TEST_KEEP must be at most 106751d.", command.Usage},
	} {
		var out strings.Builder
		getenv := func(name string) string { return map[string]string{"TEST_KEEP": tt.variable}[name] }
		p := &command.Process{Ctx: t.Context(), Getenv: getenv, Stdout: &out, Stderr: &out}
		require.Equal(t, tt.status, command.Run(p, "testprog", "", &periods{}, strings.Fields(tt.args)), out.String())
		require.Contains(t, out.String(), tt.want)
	}
}
