package root

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"github.com/goccy/go-yaml"

	"waybill"
	"waybill/internal/settingsfile"
)

// The files and folders of an installation.
const (
	carriersFile  = "carriers.yaml"
	exampleFile   = "carriers.example.yaml"
	reconcileFile = "reconcile.yaml"
	keyFile       = "admin.key"
	invoicesDir   = "invoices"
	ignoreFile    = ".gitignore"
)

// privateFiles are the .gitignore patterns for the secrets and the business data that the manual puts in the folder.
var privateFiles = []string{"*.env", "*.key", "*key.pem", "sftp_key", "db-password", "*.log", "/invoices/", "/reports/", "/archive/", "/run/"}

// packagedFiles returns the configuration files as the Debian package installs them, by name.
func packagedFiles() map[string]string {
	files := map[string]string{}
	for _, source := range []string{carriersFile, exampleFile, "deploy/" + reconcileFile, "deploy/" + envFile} {
		content, _ := waybill.StarterConfig.ReadFile(source) // The files are embedded.
		files[filepath.Base(source)] = string(content)
	}
	return files
}

// starterFiles returns the configuration files for the folder, with the simulator as the only account.
func (c *initCommand) starterFiles() map[string]string {
	files := packagedFiles()
	if c.Dir != packageDir {
		files[reconcileFile] = strings.ReplaceAll(files[reconcileFile], packageState, "")
		files[envFile] = strings.ReplaceAll(files[envFile], packageState, "")
	}
	files[envFile] = setVariable(files[envFile], "WAYBILL_CARRIERS", filepath.Join(c.Dir, carriersFile))
	files[envFile] = setVariable(files[envFile], "WAYBILL_CONSOLE", "true")
	return files
}

// configuredFiles returns the configuration files with the answers filled in.
func (c *initCommand) configuredFiles() map[string]string {
	files := c.starterFiles()
	files[carriersFile] = c.carriersYAML()
	files[reconcileFile] = strings.Replace(files[reconcileFile], "timezone: UTC", "timezone: "+c.zone.name, 1)
	files[envFile] = setVariable(files[envFile], "DATABASE_URL", c.DatabaseURL)
	if name := c.kind().Secret.Name; name != "" {
		files[envFile] = setVariable(files[envFile], name, c.secret)
	}
	return files
}

// setVariable replaces the line that sets a variable or shows it as a comment. If there is none, it adds a line.
func setVariable(file, name, value string) string {
	line := name + "=" + settingsfile.QuoteEnv(value)
	if existing := regexp.MustCompile(`(?m)^#?` + name + `=.*$`); existing.MatchString(file) {
		return existing.ReplaceAllLiteralString(file, line)
	}
	return file + line + "\n"
}

func (c *initCommand) carriersYAML() string {
	type account struct {
		Name      string         `yaml:"name"`
		Kind      string         `yaml:"kind"`
		Sandbox   bool           `yaml:"sandbox,omitempty"`
		BaseURL   string         `yaml:"base_url,omitempty"`
		Account   string         `yaml:"account,omitempty"`
		Currency  string         `yaml:"currency,omitempty"`
		SecretEnv string         `yaml:"secret_env,omitempty"`
		TimeZone  string         `yaml:"time_zone,omitempty"`
		SpendDay  string         `yaml:"spend_limit_day,omitempty"`
		Options   map[string]any `yaml:"options,omitempty"`
	}
	a := c.Account
	// These types can always be encoded.
	content, _ := yaml.MarshalWithOptions(struct {
		DefaultCarrier string     `yaml:"default_carrier"`
		Sender         initSender `yaml:"default_ship_from,omitempty"`
		Carriers       []account  `yaml:"carriers"`
	}{a.Kind, c.Sender, []account{{
		Name: a.Kind, Kind: a.Kind, Sandbox: a.Sandbox, BaseURL: a.BaseURL, Account: a.Number, Currency: strings.ToUpper(a.Currency),
		SecretEnv: c.kind().Secret.Name, Options: nestOptions(a.Options), TimeZone: c.zone.timeZone, SpendDay: c.zone.spendLimitDay,
	}}}, yaml.IndentSequence(true))
	return "# The accounts that Waybill buys labels from. " + exampleFile + " has an entry for each kind of account,\n" +
		"# and docs/operators/carriers-yaml.md lists every field. Restart the API and the workers after a change.\n\n" + string(content)
}

// nestOptions turns a name such as services.ground into a section, and "true" and "false" into booleans.
func nestOptions(flat map[string]string) map[string]any {
	options := map[string]any{}
	for name, text := range flat {
		var value any = text
		if text == "true" || text == "false" {
			value = text == "true"
		}
		if section, field, nested := strings.Cut(name, "."); nested {
			fields, _ := options[section].(map[string]any)
			if fields == nil {
				fields = map[string]any{}
			}
			fields[field] = value
			name, value = section, fields
		}
		options[name] = value
	}
	return options
}

// isUnchanged reports whether a file is missing, or still has the content that the package or init gave it.
func (c *initCommand) isUnchanged(name string) (bool, error) {
	content, err := settingsfile.Read(filepath.Join(c.Dir, name), settingsfile.YAML)
	if errors.Is(err, fs.ErrNotExist) {
		return true, nil
	}
	content = encryptionSetting.ReplaceAll(content, nil)
	return string(content) == packagedFiles()[name] || string(content) == c.starterFiles()[name], err
}

// changedFile returns the path of a file that init would fill in but that already holds the user's settings, or "".
func (c *initCommand) changedFile() string {
	for _, name := range []string{carriersFile, envFile} {
		if unchanged, err := c.isUnchanged(name); err != nil || !unchanged {
			return filepath.Join(c.Dir, name)
		}
	}
	return ""
}

func (c *initCommand) makeFolders() error {
	if c.Dir == packageDir { // The package creates its folders for the service's user.
		return os.MkdirAll(c.Dir, 0o755) //nolint:gosec // G301: the service's user must read the configuration.
	}
	return os.MkdirAll(filepath.Join(c.Dir, invoicesDir), 0o750)
}

// prepareFolder makes the folders and a .gitignore, before any secret is written. It keeps an existing .gitignore.
func (c *initCommand) prepareFolder(out io.Writer) error {
	if err := c.makeFolders(); err != nil {
		return err
	}
	return c.writeFiles(out, map[string]string{ignoreFile: "# Waybill's secrets and business data.\n" + strings.Join(privateFiles, "\n") + "\n"})
}

// warnOfPrivateFiles names the patterns that an existing .gitignore lacks. It comes last, so that the reader sees it.
func (c *initCommand) warnOfPrivateFiles(out io.Writer) {
	path := filepath.Join(c.Dir, ignoreFile)
	existing, _ := os.ReadFile(filepath.Clean(path)) // An unreadable file lacks every pattern.
	listed := func(pattern string) bool { return slices.Contains(strings.Fields(string(existing)), pattern) }
	if missing := slices.DeleteFunc(slices.Clone(privateFiles), listed); len(missing) > 0 {
		fmt.Fprintf(out, "\nwarning: Git may commit your secrets, because %s was kept. Add these patterns to it: %s\n", path, strings.Join(missing, " "))
	}
}

// writeFiles creates the files that are missing, and replaces those named in replace.
func (c *initCommand) writeFiles(out io.Writer, files map[string]string, replace ...string) error {
	for _, name := range slices.Sorted(maps.Keys(files)) {
		path, mode := filepath.Join(c.Dir, name), os.FileMode(0o644)
		if name == envFile {
			mode = 0o600
		}
		if slices.Contains(replace, name) { // A new file gets the mode, which an existing one would not.
			if err := os.Remove(path); err != nil && !errors.Is(err, fs.ErrNotExist) {
				return err
			}
		}
		file, err := os.OpenFile(filepath.Clean(path), os.O_WRONLY|os.O_CREATE|os.O_EXCL, mode)
		if errors.Is(err, fs.ErrExist) {
			fmt.Fprintln(out, "kept   ", path)
			continue
		} else if err != nil {
			return err
		}
		_, err = file.WriteString(files[name])
		if err = errors.Join(err, file.Close()); err != nil {
			return err
		}
		fmt.Fprintln(out, "created", path)
	}
	return nil
}

// writeStarter writes the files that are missing, for a user who configures Waybill by hand.
func (c *initCommand) writeStarter(out io.Writer) error {
	if err := c.prepareFolder(out); err != nil {
		return err
	}
	defer c.warnOfPrivateFiles(out)
	if err := c.writeFiles(out, c.addEncryptionKey(c.starterFiles(), true)); err != nil {
		return err
	}
	next := `To fill these files in, run "waybill init" on a terminal, or give it the flags that "waybill init --help" lists.`
	if c.changedFile() != "" {
		next = `This folder is already configured. In it, run "waybill doctor" to see what remains.`
	}
	_, err := fmt.Fprintf(out, "\n%s\n", next)
	return err
}
