package root

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"

	"waybill/internal/command"
	"waybill/internal/settingsfile"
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
	settings, err := envFileSettings(os.Args[1:], os.Getenv, os.Stderr, envFile, filepath.Join(packageDir, envFile))
	for name, value := range settings {
		err = errors.Join(err, os.Setenv(name, value))
	}
	if err != nil {
		fmt.Fprintln(os.Stderr, "warning:", err)
	}
	command.Main(Run)
}

// envFileSettings returns the settings that the first existing file adds to the environment. A caller who has chosen
// a database gets none, because the file may describe another installation.
func envFileSettings(args []string, getenv func(string) string, log io.Writer, paths ...string) (map[string]string, error) {
	if len(args) == 0 || slices.Contains(withoutInstallation, args[0]) || strings.HasPrefix(args[0], "-") {
		return nil, nil
	}
	hasFlag := slices.ContainsFunc(args, func(arg string) bool { return strings.HasPrefix(arg, "--database-url") })
	for _, path := range paths {
		variables, err := readEnvFile(path)
		if errors.Is(err, fs.ErrNotExist) {
			continue
		}
		added, overridden := map[string]string{}, []string{}
		for _, name := range slices.Sorted(maps.Keys(variables)) {
			if set := getenv(name); set == "" && variables[name] != "" {
				added[name] = variables[name]
			} else if set != variables[name] {
				overridden = append(overridden, name)
			}
		}
		switch {
		case hasFlag || getenv("DATABASE_URL") != "":
			// Nothing is reported if the file is unreadable or already in the environment, as it is under systemd.
			if len(added) > 0 && hasFlag {
				fmt.Fprintf(log, "Ignoring %s, because --database-url is given.\n", path)
			} else if len(added) > 0 || slices.Contains(overridden, "DATABASE_URL") {
				fmt.Fprintf(log, "Ignoring %s, because DATABASE_URL is set. To use the file, unset DATABASE_URL.\n", path)
			}
			return nil, nil
		case err != nil:
			return nil, fmt.Errorf("%s was not loaded: %w", path, err)
		case len(overridden) > 0:
			fmt.Fprintf(log, "Using the settings in %s. The environment overrides %s.\n", path, strings.Join(overridden, ", "))
		default:
			fmt.Fprintf(log, "Using the settings in %s.\n", path)
		}
		if variables["DATABASE_URL"] == "" {
			err = fmt.Errorf("%s has no line that sets DATABASE_URL", path)
		}
		return added, err
	}
	return nil, nil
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
