package daemon

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
)

// aptConfig lets an ordinary user download from the system's sources. apt still verifies their signatures. The hooks
// are cleared because they write to system folders.
const aptConfig = `Dir::State::Lists "%[1]s/lists";
Dir::Cache "%[1]s";
Dir::Cache::Archives "archives";
Debug::NoLocking "true";
Acquire::Languages "none";
Acquire::Retries "3";
#clear APT::Update;
#clear AptCli::Hooks;
`

// UnpackedBin returns the folder in the user's cache that has the package's programs once it has been unpacked.
// It is empty if the user has no cache, and for root, who installs packages and must not run another user's files.
func (p Package) UnpackedBin() string {
	cache, err := os.UserCacheDir()
	if err != nil || os.Geteuid() == 0 {
		return ""
	}
	return filepath.Join(cache, "waybill", "packages", p.Apt, "bin")
}

// unpack extracts a Debian package and its missing dependencies into the user's cache. The programs appear in the
// last step, so an interrupted run is never used. The caller holds the installation lock.
func (p Package) unpack(ctx context.Context, log io.Writer) error {
	bin := p.UnpackedBin()
	if bin == "" {
		return errors.New("there is no cache to unpack into: set HOME or XDG_CACHE_HOME")
	}
	dir := filepath.Dir(bin)
	work, files := filepath.Join(dir, "download"), filepath.Join(dir, "files")
	fmt.Fprintf(log, "Downloading the package %s, and unpacking it into %s. This happens once.\n", p.Apt, dir)
	if err := os.RemoveAll(dir); err != nil {
		return err
	}
	defer func() { _ = os.RemoveAll(work) }() // It only takes up space.
	if err := p.download(ctx, work); err != nil {
		return err
	}
	if err := extract(ctx, work, files); err != nil {
		return err
	}
	launchers := filepath.Join(work, "bin")
	if err := writeLaunchers(files, launchers); err != nil {
		return err
	}
	return os.Rename(launchers, bin)
}

// download leaves the packages in work/archives.
func (p Package) download(ctx context.Context, work string) error {
	for _, dir := range []string{"lists/partial", "archives/partial"} {
		if err := os.MkdirAll(filepath.Join(work, dir), 0o700); err != nil {
			return err
		}
	}
	config := filepath.Join(work, "apt.conf")
	if err := os.WriteFile(config, fmt.Appendf(nil, aptConfig, work), 0o600); err != nil {
		return err
	}
	// One broken source fails the update, but matters only if the package cannot be found.
	update, _ := output(ctx, "apt-get", "-c", config, "-qq", "update")
	dependencies, err := output(ctx, "apt-cache", "-c", config, "depends", "--recurse", "--important", p.Apt)
	if err == nil {
		// A program finds its other parts by relative paths, so the parts that the system already has are needed too.
		parts := regexp.MustCompile(`(?m)^(lib)?`+regexp.QuoteMeta(p.Apt)+`[^:\s]*$`).FindAllString(dependencies, -1)
		args := []string{"-c", config, "-qq", "install", "--download-only", "--reinstall", "--no-install-recommends", p.Apt}
		_, err = output(ctx, "apt-get", append(args, parts...)...)
	}
	if err == nil && glob(work, "archives/*.deb") == nil { // apt ignores an installed package that it cannot download.
		err = errors.New("none of apt's sources offers it")
	}
	if err != nil {
		return fmt.Errorf("downloading %s: %w\n%s", p.Apt, err, Tail([]byte(update)))
	}
	return nil
}

// extract unpacks the downloaded packages into one tree.
func extract(ctx context.Context, work, files string) error {
	for _, archive := range glob(work, "archives/*.deb") {
		if strings.HasPrefix(filepath.Base(archive), "libc6_") {
			continue // The C library must match the system's loader.
		}
		if _, err := output(ctx, "dpkg-deb", "--extract", archive, files); err != nil {
			return err
		}
	}
	return nil
}

// writeLaunchers writes a script for each unpacked program, which runs it with the unpacked libraries.
func writeLaunchers(files, dir string) error {
	if err := os.Mkdir(dir, 0o700); err != nil {
		return err
	}
	libraries := strings.Join(glob(files, "usr/lib", "usr/lib/*-linux-*", "lib/*-linux-*"), ":")
	// Postgres's own programs come last, and replace Debian's wrappers of the same names.
	for _, program := range glob(files, "usr/*bin/*", "usr/lib/postgresql/*/bin/*") {
		script := fmt.Appendf(nil, "#!/bin/sh\nexport LD_LIBRARY_PATH=%s\nexec %s \"$@\"\n", ShellQuote(libraries), ShellQuote(program))
		if err := os.WriteFile(filepath.Join(dir, filepath.Base(program)), script, 0o700); err != nil {
			return err
		}
	}
	return nil
}

// glob returns the paths under dir that match the patterns. The name of dir itself may contain any character.
func glob(dir string, patterns ...string) (paths []string) {
	for _, pattern := range patterns {
		matches, _ := fs.Glob(os.DirFS(dir), pattern) // The only error is a malformed pattern.
		for _, match := range matches {
			paths = append(paths, filepath.Join(dir, match))
		}
	}
	return paths
}

// output runs a program, and returns what it printed even if it fails.
func output(ctx context.Context, program string, args ...string) (string, error) {
	out, err := exec.CommandContext(ctx, program, args...).CombinedOutput()
	if err != nil {
		err = fmt.Errorf("%s: %w: %s", program, err, Tail(out))
	}
	return string(out), err
}

// ShellQuote returns s as one literal word for a POSIX shell.
func ShellQuote(s string) string { return "'" + strings.ReplaceAll(s, "'", `'\''`) + "'" }
