package root

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"

	"waybill/internal/platform/command"
	"waybill/internal/platform/settingsfile"
)

const (
	envFile = "waybill.env"

	// packageDir and packageState are where the Debian package keeps its configuration and its data.
	packageDir   = "/etc/waybill"
	packageState = "/var/lib/waybill/"
)

// withoutInstallation lists the commands that must not pick up an installation's settings, or have no use for them.
var withoutInstallation = []string{"demo", "run", "carriersim", "init", "help", "version", "completion", command.CompleteArg}

// Main runs the waybill binary as this process and exits.
func Main() {
	if err := loadEnvFile(os.Args[1:], os.Stderr); err != nil {
		fmt.Fprintln(os.Stderr, "warning:", err)
	}
	command.Main(Run)
}

// loadEnvFile adds the settings of waybill.env to the environment, unless the caller has chosen a database. A caller
// who has done so gets no setting from the file, because the file may describe another installation.
func loadEnvFile(args []string, log io.Writer) error {
	namesDatabase := func(arg string) bool { return strings.HasPrefix(arg, "--database-url") }
	if len(args) == 0 || slices.Contains(withoutInstallation, args[0]) || strings.HasPrefix(args[0], "-") ||
		os.Getenv("DATABASE_URL") != "" || slices.ContainsFunc(args, namesDatabase) {
		return nil
	}
	for _, path := range []string{envFile, filepath.Join(packageDir, envFile)} {
		variables, err := readEnvFile(path)
		if errors.Is(err, fs.ErrNotExist) {
			continue
		}
		if err != nil {
			return fmt.Errorf("%s was not loaded: %w", path, err)
		}
		fmt.Fprintf(log, "Using the settings in %s.\n", path)
		for name, value := range variables {
			if os.Getenv(name) == "" {
				err = errors.Join(err, os.Setenv(name, value))
			}
		}
		if variables["DATABASE_URL"] == "" {
			err = errors.Join(err, fmt.Errorf("%s has no line that sets DATABASE_URL", path))
		}
		return err
	}
	return nil
}

// readEnvFile refuses a file of another user, who could otherwise configure a command that runs in a shared folder.
func readEnvFile(path string) (map[string]string, error) {
	info, err := os.Stat(path)
	if err != nil {
		return nil, err
	}
	if owner, ok := info.Sys().(*syscall.Stat_t); ok && owner.Uid != 0 && int(owner.Uid) != os.Geteuid() {
		return nil, errors.New("it belongs to another user. If you trust it, load it with: set -a; . ./" + envFile + "; set +a")
	}
	content, err := settingsfile.Read(path, settingsfile.YAML)
	if err != nil {
		return nil, err
	}
	return settingsfile.ParseEnv(content)
}
