package daemon

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"os/user"
	"slices"
	"strings"
	"syscall"
	"time"
)

// User is the account that servers run as. The zero value is the current user.
type User struct{ credential *syscall.Credential }

// Unprivileged returns the current user or, for root, postgres or nobody. Postgres refuses to run as root.
func Unprivileged() (User, error) {
	if os.Geteuid() != 0 {
		return User{}, nil
	}
	for _, name := range []string{"postgres", "nobody"} {
		if u, err := user.Lookup(name); err == nil {
			var c syscall.Credential
			if _, err := fmt.Sscan(u.Uid+" "+u.Gid, &c.Uid, &c.Gid); err != nil {
				return User{}, fmt.Errorf("reading the ids of user %s: %w", name, err)
			}
			return User{&c}, nil
		}
	}
	return User{}, errors.New("postgres does not run as root, and this machine has neither a user " +
		"postgres nor nobody: run this as another user")
}

// Own makes the user the owner of path.
func (u User) Own(path string) error {
	if u.credential == nil {
		return nil
	}
	return os.Chown(path, int(u.credential.Uid), int(u.credential.Gid))
}

// Command returns a command that runs as the user in dir, without PG* variables. It has its own process
// group, so that Ctrl-C reaches only the parent, which then stops it.
func (u User) Command(ctx context.Context, dir, path string, args ...string) *exec.Cmd {
	cmd := exec.CommandContext(ctx, path, args...)
	cmd.Env = append(slices.DeleteFunc(os.Environ(), func(v string) bool { return strings.HasPrefix(v, "PG") }), "LC_ALL=C")
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true, Credential: u.credential}
	cmd.Dir, cmd.WaitDelay = dir, time.Second
	return cmd
}
