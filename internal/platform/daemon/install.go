package daemon

import (
	"context"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
)

// Package is a program's package, under the names that each package manager uses.
type Package struct {
	What                    string // for messages
	Apt, DNF, APK, Homebrew string
}

// manager is one package manager.
type manager struct {
	program string
	prepare [][]string // run before command
	command []string
	root    bool // works as root only
}

func (p Package) managers() []manager {
	return []manager{
		{
			program: "apt-get", root: true,
			prepare: [][]string{{"apt-get", "update"}},
			command: []string{"apt-get", "install", "-y", "--no-install-recommends", p.Apt},
		},
		{program: "dnf", root: true, command: []string{"dnf", "install", "-y", p.DNF}},
		{program: "apk", root: true, command: []string{"apk", "add", p.APK}},
		{program: "brew", command: []string{"brew", "install", p.Homebrew}},
	}
}

// available picks this machine's package manager.
func (p Package) available() (manager, bool) {
	for _, m := range p.managers() {
		if _, err := exec.LookPath(m.program); err == nil {
			return m, true
		}
	}
	return manager{}, false
}

// missing returns an error with the installation command.
func (p Package) missing() error {
	m, ok := p.available()
	if !ok {
		return fmt.Errorf("%s is needed, and no package manager was found to install it with: "+
			"install it by hand and put it on the PATH", p.What)
	}
	var commands []string
	for _, argv := range append(m.prepare, m.command) {
		if m.root && os.Geteuid() != 0 {
			argv = append([]string{"sudo"}, argv...)
		}
		commands = append(commands, strings.Join(argv, " "))
	}
	command := strings.Join(commands, " && ")
	return fmt.Errorf("%s is needed: run `%s`", p.What, command)
}

// Ensure returns the path of a program, installing it if necessary. Its package has the program's
// name, except on Debian.
func Ensure(ctx context.Context, log io.Writer, program, debian string) (string, error) {
	return Package{program, debian, program, program, program}.Ensure(ctx, log, func() (string, bool) {
		path, err := exec.LookPath(program)
		if err != nil {
			path, err = exec.LookPath("/usr/sbin/" + program) // Not on an ordinary user's PATH.
		}
		return path, err == nil
	})
}

// Ensure returns the path that find reports, installing the package if necessary. Without the right to
// install, the error gives the command to run.
func (p Package) Ensure(ctx context.Context, log io.Writer, find func() (string, bool)) (string, error) {
	if path, ok := find(); ok {
		return path, nil
	}
	if err := ctx.Err(); err != nil {
		return "", err // The search may have been cut short.
	}
	m, ok := p.available()
	if !ok || m.root && os.Geteuid() != 0 {
		return "", p.missing()
	}
	unlock, err := lockInstall()
	if err != nil {
		return "", err
	}
	defer unlock()
	// The lock's previous holder may have installed it.
	if path, ok := find(); ok {
		return path, nil
	}
	if err := m.install(ctx, p.What, log); err != nil {
		return "", err
	}
	if path, ok := find(); ok {
		return path, nil
	}
	return "", p.missing()
}

// install runs the package manager. The caller holds the installation lock.
func (m manager) install(ctx context.Context, what string, log io.Writer) error {
	if m.program == "apt-get" {
		restore, err := suppressServices()
		if err != nil {
			return err
		}
		defer restore()
	}
	for _, argv := range append(m.prepare, m.command) {
		line := strings.Join(argv, " ")
		fmt.Fprintf(log, "installing %s: %s\n", what, line)
		cmd := exec.CommandContext(ctx, argv[0], argv[1:]...)
		cmd.Env = append(os.Environ(), "DEBIAN_FRONTEND=noninteractive")
		if out, err := cmd.CombinedOutput(); err != nil {
			return fmt.Errorf("installing %s with `%s`: %w: %s", what, line, err, Tail(out))
		}
	}
	return nil
}

// lockInstall serialises installations, because not every package manager waits for its own lock.
func lockInstall() (unlock func(), err error) {
	path := filepath.Join(os.TempDir(), "waybill-install.lock")
	f, err := os.OpenFile(path, os.O_CREATE|os.O_RDWR|syscall.O_NOFOLLOW, 0o600)
	if err != nil {
		return nil, fmt.Errorf("opening the installation lock: %w", err)
	}
	if err := syscall.Flock(int(f.Fd()), syscall.LOCK_EX); err != nil {
		_ = f.Close()
		return nil, fmt.Errorf("waiting for other installations: %w", err)
	}
	return func() { _ = f.Close() }, nil
}

// suppressServices keeps Debian packages from creating a cluster or starting services, until restore is called.
func suppressServices() (restore func(), err error) {
	var written []string
	restore = func() {
		for _, path := range written {
			_ = os.Remove(path)
		}
	}
	for _, file := range []struct {
		path, content string
		mode          os.FileMode
	}{
		{"/etc/postgresql-common/createcluster.d/waybill.conf", "create_main_cluster = false\n", 0o644},
		{"/usr/sbin/policy-rc.d", "#!/bin/sh\nexit 101\n", 0o755}, // 101: start nothing
	} {
		if _, err := os.Lstat(file.path); err == nil {
			continue // An existing policy is kept.
		}
		if err := os.MkdirAll(filepath.Dir(file.path), 0o755); err != nil {
			restore()
			return nil, fmt.Errorf("making the folder of %s: %w", file.path, err)
		}
		if err := os.WriteFile(file.path, []byte(file.content), file.mode); err != nil {
			restore()
			return nil, fmt.Errorf("writing %s: %w", file.path, err)
		}
		written = append(written, file.path)
	}
	return restore, nil
}
