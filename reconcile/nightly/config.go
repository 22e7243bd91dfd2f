package nightly

import (
	"cmp"
	"errors"
	"fmt"
	"path/filepath"
	"time"

	"waybill/carrier/invoice"
	"waybill/carrier/sheet"
	"waybill/internal/settingsfile"
	"waybill/internal/yamlconf"
	"waybill/reconcile/evaluate"
	"waybill/reconcile/ingest"
	"waybill/reconcile/internal/notify"
	"waybill/reconcile/internal/source"
)

// Config is a loaded configuration file.
type Config struct {
	file
	zone    *time.Location
	since   invoice.Date
	rules   map[string]evaluate.Rules
	entries []ingest.Entry

	// accounts are the names in the carriers file. Their entries come first, in the same order.
	accounts []string
}

// file is the YAML; deploy/reconcile.yaml describes each field.
type file struct {
	Out      string         `yaml:"out"`
	Timezone string         `yaml:"timezone"`
	Since    string         `yaml:"since"`
	Rules    string         `yaml:"rules"`
	Carriers string         `yaml:"carriers"`
	Skip     []string       `yaml:"skip"`
	Settle   bool           `yaml:"settle"`
	Sources  []sourceConfig `yaml:"sources"`
	Notify   notify.Config  `yaml:"notify"`
}

type sourceConfig struct {
	Folder     string             `yaml:"folder"`
	SFTP       *source.SFTP       `yaml:"sftp"`
	S3         *source.S3         `yaml:"s3"`
	ShipEngine *source.ShipEngine `yaml:"shipengine"`
	Match      string             `yaml:"match"`
	Timeout    time.Duration      `yaml:"timeout"`

	Carrier     string `yaml:"carrier"`
	Format      string `yaml:"format"`
	Columns     string `yaml:"columns"`
	Account     string `yaml:"account"`
	DateOrder   string `yaml:"date_order"`
	DecimalMark string `yaml:"decimal_mark"`
	Encoding    string `yaml:"encoding"`

	source  source.Source
	options ingest.Options
}

// Load reads and checks a configuration and the files it names. Paths in it are relative to its folder.
func Load(path string) (*Config, error) {
	var c Config
	content, err := settingsfile.Read(path, settingsfile.YAML)
	if err != nil {
		return nil, err
	}
	if err = yamlconf.Decode(content, &c.file); err == nil {
		err = c.prepare(filepath.Dir(path))
	}
	if err != nil {
		return nil, fmt.Errorf("%s: %w", path, err)
	}
	return &c, nil
}

// Zone returns the configured time zone.
func (c *Config) Zone() *time.Location { return c.zone }

func (c *Config) prepare(dir string) (err error) {
	if c.Out == "" {
		return errors.New("out must name the folder for reports")
	}
	resolve(dir, &c.Out, &c.Rules, &c.Carriers)
	if c.zone, err = time.LoadLocation(c.Timezone); err != nil || c.Timezone == "Local" {
		return fmt.Errorf("timezone is %q: use an IANA name such as America/Chicago", c.Timezone)
	}
	if c.since, err = invoice.ParseDate(c.Since); err != nil && c.Since != "" {
		return fmt.Errorf("since: %w", err)
	}
	if c.rules, err = evaluate.LoadRules(c.Rules); err != nil {
		return fmt.Errorf("rules: %w", err)
	}
	if c.entries, err = ingest.LoadEntries(c.Carriers); err != nil {
		return fmt.Errorf("carriers: %w", err)
	}
	for _, e := range c.entries {
		c.accounts = append(c.accounts, e.Name)
	}
	for name, r := range c.rules {
		c.entries = append(c.entries, r.Entry(name))
	}
	for i := range c.Sources {
		s := &c.Sources[i]
		if err := s.prepare(dir); err != nil {
			return fmt.Errorf("sources[%d]: %w", i, err)
		}
		if s.Carrier != "" {
			c.entries = append(c.entries, ingest.Entry{Name: s.Carrier})
		}
	}
	return c.Notify.Validate()
}

func (s *sourceConfig) prepare(dir string) error {
	resolve(dir, &s.Folder, &s.Columns)
	var given []source.Source
	if s.Folder != "" {
		given = append(given, source.Folder(s.Folder))
	}
	if s.SFTP != nil {
		resolve(dir, &s.SFTP.KeyFile, &s.SFTP.KnownHosts)
		given = append(given, s.SFTP)
	}
	if s.S3 != nil {
		given = append(given, s.S3)
	}
	if s.ShipEngine != nil {
		resolve(dir, &s.ShipEngine.Egress.CAFile)
		given = append(given, s.ShipEngine)
	}
	if len(given) != 1 {
		return errors.New("give exactly one of folder, sftp, s3 and shipengine")
	}
	if _, err := filepath.Match(s.Match, ""); err != nil {
		return fmt.Errorf("match: %w", err)
	}
	columns, err := ingest.LoadMap(s.Columns)
	s.source, s.options = given[0], ingest.Options{
		Format: s.Format, Map: columns, Carrier: s.Carrier,
		Options: sheet.Options{DateOrder: s.DateOrder, DecimalMark: s.DecimalMark, Account: s.Account, Encoding: s.Encoding},
	}
	return cmp.Or(err, s.source.Validate(), s.options.Validate())
}

func resolve(dir string, paths ...*string) {
	for _, p := range paths {
		if *p != "" && !filepath.IsAbs(*p) {
			*p = filepath.Join(dir, *p)
		}
	}
}
