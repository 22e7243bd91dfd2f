package command_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"waybill/internal/command"
	"waybill/internal/osuser"
)

type pause struct {
	command.ActorFlag `embed:""`

	Why string `required:""`
}

func (c pause) Run(p *command.Process) error {
	_, err := fmt.Fprintf(p.Stdout, "paused by %q", c.Actor)
	return err
}

func TestActorDefaultsToAPerson(t *testing.T) {
	t.Parallel()
	ada, root, container := osuser.Account{Name: "ada", UID: 1000}, osuser.Account{Name: "root"}, osuser.Account{UID: 65532}
	for _, tt := range []struct {
		account    osuser.Account
		args, want string
		status     int
	}{
		{ada, "pause --why=x", `paused by "ada"`, command.OK},
		{ada, "pause --why=x --actor=eve", `paused by "eve"`, command.OK},
		{ada, "pause", "missing flags: --why=STRING\nSee", command.Usage},
		{root, "pause --why=x --actor=root", `paused by "root"`, command.OK},
		{root, "pause --why=x", `Give your name with --actor, because the user name "root" does not identify a person.`, command.Usage},
		{container, "pause --why=x --actor=eve", `paused by "eve"`, command.OK},
		{container, "pause --why=x", "Give your name with --actor, because this process has no user name.", command.Usage},
	} {
		var out strings.Builder
		var grammar struct {
			Pause pause `cmd:""`
		}
		p := &command.Process{Ctx: t.Context(), Getenv: func(string) string { return "" }, Stdout: &out, Stderr: &out, Account: &tt.account}
		require.Equal(t, tt.status, command.Run(p, "testprog", "", &grammar, strings.Fields(tt.args)), out.String())
		require.Contains(t, out.String(), tt.want)
	}
}
