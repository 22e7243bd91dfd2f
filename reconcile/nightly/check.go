package nightly

import (
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"golang.org/x/sys/unix"

	"waybill/internal/settingsfile"
	"waybill/internal/suggest"
	"waybill/reconcile"
	"waybill/reconcile/ingest"
	"waybill/reconcile/neutral"
)

// Check reports the missing folders, files and secrets that would make a run fail. It opens no connection and
// changes nothing.
func (c *Config) Check(getenv func(string) string) error {
	errs := []error{checkWritable(c.Out)}
	needVariable := func(field, name string) {
		if _, err := settingsfile.Variable(getenv, name); name != "" && err != nil {
			errs = append(errs, fmt.Errorf("%s: %w", field, err))
		}
	}
	needPath := func(field, path string) {
		if err := unix.Access(path, unix.R_OK); path != "" && err != nil {
			errs = append(errs, fmt.Errorf("%s: %s cannot be read: %w", field, path, err))
		}
	}
	for _, s := range c.Sources {
		needPath("folder", s.Folder)
		if s.SFTP != nil {
			needPath("known_hosts", s.SFTP.KnownHosts)
			needPath("key_file", s.SFTP.KeyFile)
			needVariable("password_env", s.SFTP.PasswordEnv)
		}
		if s.S3 != nil {
			accessKey, secretKey := s.S3.KeyVariables()
			needVariable("access_key_env", accessKey)
			needVariable("secret_key_env", secretKey)
		}
		if s.ShipEngine != nil {
			needVariable("api_key_env", s.ShipEngine.APIKeyEnv)
		}
	}
	if smtp := c.Notify.SMTP; smtp != nil {
		needVariable("password_env", smtp.PasswordEnv)
	}
	if hook := c.Notify.Webhook; hook != nil {
		needVariable("url_env", hook.URLEnv)
		needVariable("secret_env", hook.SecretEnv)
	}
	return errors.Join(errs...)
}

// Warnings lists the account names that look like a misspelling of one in the carriers file. They are not errors,
// because an account that has been removed from that file still gets invoices.
func (c *Config) Warnings() (warnings []string) {
	check := func(field, name string) {
		if hint := suggest.Hint(name, c.accounts); hint != "" && !slices.Contains(c.accounts, name) {
			warnings = append(warnings, fmt.Sprintf("%s: no account is named %q.%s", field, name, hint))
		}
	}
	for _, name := range c.Skip {
		check("skip", name)
	}
	for _, name := range slices.Sorted(maps.Keys(c.rules)) {
		check("rules", name)
	}
	for i, s := range c.Sources {
		check(fmt.Sprintf("sources[%d].carrier", i), s.Carrier)
	}
	return warnings
}

// WithoutSource lists the accounts of the carriers file that are reconciled, but whose invoices no source can supply.
func (c *Config) WithoutSource() (names []string) {
	for _, e := range c.entries[:len(c.accounts)] {
		if !slices.Contains(c.Skip, e.Name) && !slices.ContainsFunc(c.Sources, func(s sourceConfig) bool { return c.supplies(s, e) }) {
			names = append(names, e.Name)
		}
	}
	return names
}

// supplies reports whether a source's files can bill an account's freight. ShipEngine's reports have only adjustments.
func (c *Config) supplies(s sourceConfig, e ingest.Entry) bool {
	if at := slices.Index(c.accounts, s.Carrier); at >= 0 && s.Carrier != e.Name {
		other := c.entries[at]
		sameNumber := e.Accounts[0] != "" && reconcile.SameAccount(e.Accounts[0], other.Accounts[0])
		if sameWallet := e.Resells() && e.Kind == other.Kind; !sameNumber && !sameWallet {
			return false
		}
	}
	company, _, _ := strings.Cut(s.Format, "-")
	anyCompany := e.Kind == "http" || e.Resells() && e.Accounts[0] != e.Kind // The default number stands for the wallet.
	return s.ShipEngine == nil && company != "shipengine" && (anyCompany || slices.Contains([]string{"", "auto", neutral.Name, e.Kind}, company))
}

// checkWritable checks the folder, or its nearest parent that exists, because a run creates the rest.
func checkWritable(dir string) error {
	if _, err := os.Stat(dir); errors.Is(err, fs.ErrNotExist) && filepath.Dir(dir) != dir {
		return checkWritable(filepath.Dir(dir))
	}
	if err := unix.Access(dir+"/", unix.W_OK); err != nil {
		return fmt.Errorf("out: reports cannot be written in %s: %w", dir, err)
	}
	return nil
}
