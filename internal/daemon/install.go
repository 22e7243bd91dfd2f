package daemon

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
)

// Package is a program's package, under the names that each package manager uses. zypper shares the names
// of dnf, and pacman those of apk.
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
		{program: "zypper", root: true, command: []string{"zypper", "install", "-y", p.DNF}},
		{program: "pacman", root: true, command: []string{"pacman", "-S", "--needed", "--noconfirm", p.APK}},
		{program: "brew", command: []string{"brew", "install", p.Homebrew}},
	}
}

// permitted reports whether this user may install with the manager.
func (m manager) permitted() bool { return !m.root || os.Geteuid() == 0 }

// usable reports whether this user can get a package from the manager, either installed or unpacked.
func (m manager) usable() bool { return m.permitted() || m.program == "apt-get" }

// available picks one of this machine's package managers, and prefers one that this user can use.
func (p Package) available() (manager, bool) {
	present := slices.DeleteFunc(p.managers(), func(m manager) bool {
		_, err := exec.LookPath(m.program)
		return err != nil
	})
	if len(present) == 0 {
		return manager{}, false
	}
	return present[max(0, slices.IndexFunc(present, manager.usable))], true
}

// missing returns an error with the installation command.
func (p Package) missing() error {
	m, ok := p.available()
	if !ok {
		return fmt.Errorf("%s is needed, and no package manager was found: put it on the PATH, "+
			"or get Homebrew from https://brew.sh and run `brew install %s`", p.What, p.Homebrew)
	}
	var commands []string
	for _, argv := range append(m.prepare, m.command) {
		if !m.permitted() {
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
	p := Package{program, debian, program, program, program}
	return p.Ensure(ctx, log, func() (string, bool) {
		// An ordinary user's PATH lacks /usr/sbin.
		for _, dir := range []string{"", "/usr/sbin", p.UnpackedBin()} {
			if path, err := exec.LookPath(filepath.Join(dir, program)); err == nil {
				return path, true
			}
		}
		return "", false
	})
}

// Ensure returns the path that find reports, installing the package if necessary. Without root, it unpacks a Debian
// package instead, so find must also look in [Package.UnpackedBin]. If it can do neither, the error gives the command to run.
func (p Package) Ensure(ctx context.Context, log io.Writer, find func() (string, bool)) (string, error) {
	// The search takes the lock too, because a package's programs appear before its installation is complete.
	unlock, lockErr := lockInstall()
	if lockErr == nil {
		defer unlock()
	}
	if path, ok := find(); ok {
		return path, nil
	}
	if err := ctx.Err(); err != nil {
		return "", err // The search may have been cut short.
	}
	m, ok := p.available()
	if !ok || !m.usable() {
		return "", p.missing()
	}
	if lockErr != nil {
		return "", lockErr
	}
	var err error
	if m.permitted() {
		err = m.install(ctx, p.What, log)
	} else if err = p.unpack(ctx, log); err != nil {
		err = errors.Join(err, p.missing())
	}
	if ctx.Err() != nil {
		return "", fmt.Errorf("the set-up of %s was interrupted, and the next run repeats it: %w", p.Apt, ctx.Err())
	}
	if err != nil {
		return "", err
	}
	if path, ok := find(); ok {
		return path, nil
	}
	return "", fmt.Errorf("%s is needed, but the package from %s does not provide it: install it from another source, and put it on the PATH", p.What, m.program)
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
	path := filepath.Join(os.TempDir(), fmt.Sprintf("waybill-install-%d.lock", os.Geteuid()))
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
