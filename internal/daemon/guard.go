package daemon

import (
	"errors"
	"fmt"
	"io"
	"os/exec"
	"strconv"
	"syscall"
)

// guardScript waits for the end of its input, which closes when the parent dies. A parent-death signal
// would work only on Linux, depend on one thread, and leave the directory behind.
const guardScript = `
read -r _
pidfile="$1/$2"
if [ -f "$pidfile" ]; then
	pid=$(head -n 1 "$pidfile")
	kill -QUIT "$pid" 2>/dev/null
	# Wait for the file, not the process: a container's init may leave it as a zombie.
	n=0
	while [ -f "$pidfile" ] && [ "$n" -lt 200 ]; do
		sleep 0.05
		n=$((n + 1))
	done
	kill -KILL "$pid" 2>/dev/null
fi
[ "$3" = true ] || rm -rf "$1"
`

// Guard is a shell that cleans up a server if this process dies.
type Guard struct {
	cmd   *exec.Cmd
	input io.Closer
}

// StartGuard guards the server whose process id is in dir/pidFile. Cleaning up also deletes dir, unless
// keep is true.
func StartGuard(dir, pidFile string, keep bool) (*Guard, error) {
	cmd := exec.Command("/bin/sh", "-c", guardScript, "waybill-pg-guard", dir, pidFile, strconv.FormatBool(keep)) //nolint:noctx // It must outlive every context.
	cmd.Dir = "/"
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true} // It must survive a signal to our process group.
	input, err := cmd.StdinPipe()
	if err == nil {
		err = cmd.Start()
	}
	if err != nil {
		return nil, fmt.Errorf("starting the guard: %w", err)
	}
	return &Guard{cmd: cmd, input: input}, nil
}

// CleanUp makes the guard act now, and waits for it.
func (g *Guard) CleanUp() error { return errors.Join(g.input.Close(), g.cmd.Wait()) }

// Dismiss stops the guard without cleaning up. g may be nil.
func (g *Guard) Dismiss() {
	if g != nil {
		_ = g.cmd.Process.Kill()
		_ = g.CleanUp() // Reports the kill.
	}
}
