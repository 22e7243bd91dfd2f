package root

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"waybill"
	"waybill/internal/platform/command"
)

type initCommand struct {
	Dir string `arg:"" default:"." type:"path" help:"Directory to write to (default: the current one). Existing files are kept."`
}

// escapeQuoted escapes text between double quotes, for both a shell and systemd.
var escapeQuoted = strings.NewReplacer(`\`, `\\`, `"`, `\"`, `$`, `\$`, "`", "\\`")

// Run writes the starter files that do not exist yet.
func (c initCommand) Run(p *command.Process) error {
	if err := os.MkdirAll(c.Dir, 0o750); err != nil {
		return err
	}
	err := fs.WalkDir(waybill.StarterConfig, ".", func(source string, entry fs.DirEntry, err error) error {
		if err != nil || entry.IsDir() {
			return err
		}
		target := filepath.Join(c.Dir, entry.Name())
		switch err := c.write(source, target); {
		case errors.Is(err, fs.ErrExist):
			fmt.Fprintln(p.Stdout, "kept   ", target)
		case err != nil:
			return err
		default:
			fmt.Fprintln(p.Stdout, "created", target)
		}
		return nil
	})
	if err != nil {
		return err
	}
	fmt.Fprint(p.Stdout, `
Next, in that directory:
  1. Set DATABASE_URL in waybill.env.
  2. In carriers.yaml, replace the simulator with your accounts (see carriers.example.yaml).
  3. set -a; . ./waybill.env; set +a
  4. waybill api migrate && waybill doctor
`)
	return nil
}

func (c initCommand) write(source, target string) error {
	content, err := waybill.StarterConfig.ReadFile(source)
	if err != nil {
		return err
	}
	// The files name the Debian package's directories.
	text, mode := strings.ReplaceAll(string(content), "/var/lib/waybill/", ""), os.FileMode(0o644)
	if filepath.Ext(source) == ".env" {
		text, mode = strings.ReplaceAll(text, "/etc/waybill", escapeQuoted.Replace(c.Dir)), 0o600
	}
	file, err := os.OpenFile(filepath.Clean(target), os.O_WRONLY|os.O_CREATE|os.O_EXCL, mode)
	if err != nil {
		return err
	}
	_, err = file.WriteString(text)
	return errors.Join(err, file.Close())
}
