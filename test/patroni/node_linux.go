package patroni

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"

	"waybill/internal/daemon"
)

// Node stands for one machine: a daemon and the Postgres server that it starts, if any.
type Node struct {
	Name string

	address, api, dir string
	argv, env         []string
	user              daemon.User
	guard             *daemon.Guard
	cmd               *exec.Cmd
	frozen            []int
}

func newNode(name string, argv ...string) (_ *Node, err error) {
	n := &Node{Name: name, argv: argv}
	if n.user, err = daemon.Unprivileged(); err != nil {
		return nil, err
	}
	if n.dir, err = os.MkdirTemp("", "waybill-ha-"+name+"-"); err != nil {
		return nil, err
	}
	// Inherited PATRONI_*, ETCD_* or proxy variables could point at a real cluster.
	n.env = []string{"PATH=" + os.Getenv("PATH"), "HOME=" + n.dir, "LC_ALL=C"}
	if n.guard, err = daemon.StartGuard(n.dir, "data/postmaster.pid", false); err != nil {
		return nil, err
	}
	return n, n.user.Own(n.dir)
}

// Start starts the node unless it is running.
func (n *Node) Start(ctx context.Context) error {
	if n.cmd != nil {
		return nil
	}
	log, err := os.OpenFile(filepath.Join(n.dir, "log"), os.O_CREATE|os.O_APPEND|os.O_WRONLY, 0o600)
	if err != nil {
		return err
	}
	defer func() { _ = log.Close() }()
	cmd := n.user.Command(context.WithoutCancel(ctx), n.dir, n.argv[0], n.argv[1:]...)
	cmd.Env, cmd.Stdout, cmd.Stderr = n.env, log, log
	cmd.SysProcAttr.Pdeathsig = syscall.SIGKILL
	if err := cmd.Start(); err != nil {
		return fmt.Errorf("starting %s: %w", n.Name, err)
	}
	n.cmd = cmd
	return nil
}

// Kill sends SIGKILL to all of the node's processes.
func (n *Node) Kill() error {
	n.stop(syscall.SIGKILL)
	// The killed server may remain as a zombie, which would keep its lock file valid.
	return os.Remove(n.pidFile())
}

// stop kills the daemon and sends the signal to Postgres.
func (n *Node) stop(signal syscall.Signal) {
	if n.cmd == nil {
		return
	}
	n.Freeze()
	_ = syscall.Kill(-n.cmd.Process.Pid, syscall.SIGKILL)
	n.signalFrozen(signal)
	n.Thaw()
	_ = n.cmd.Wait()
	n.cmd = nil
}

// Freeze suspends all of the node's processes. Their sockets stay open.
func (n *Node) Freeze() {
	n.frozen = []int{n.cmd.Process.Pid}
	text, _ := os.ReadFile(n.pidFile())
	first, _, _ := strings.Cut(string(text), "\n")
	if postmaster, _ := strconv.Atoi(first); postmaster > 1 {
		n.frozen = append(n.frozen, postmaster)
		n.signalFrozen(syscall.SIGSTOP) // It must not fork while its children are listed.
		n.frozen = append(n.frozen, childProcesses(postmaster)...)
	}
	n.signalFrozen(syscall.SIGSTOP)
}

// Thaw resumes the node if it is frozen.
func (n *Node) Thaw() {
	n.signalFrozen(syscall.SIGCONT)
	n.frozen = nil
}

func (n *Node) signalFrozen(signal syscall.Signal) {
	for _, pid := range n.frozen {
		_ = syscall.Kill(pid, signal) // A backend may have exited.
	}
}

func (n *Node) pidFile() string { return filepath.Join(n.dir, "data", "postmaster.pid") }

// childProcesses is needed because each Postgres backend has a process group of its own.
func childProcesses(parent int) (pids []int) {
	entries, _ := os.ReadDir("/proc")
	for _, entry := range entries {
		pid, err := strconv.Atoi(entry.Name())
		if err != nil {
			continue
		}
		status, _ := os.ReadFile(fmt.Sprintf("/proc/%d/status", pid))
		if strings.Contains(string(status), fmt.Sprintf("\nPPid:\t%d\n", parent)) {
			pids = append(pids, pid)
		}
	}
	return pids
}
