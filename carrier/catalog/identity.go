package catalog

import (
	"cmp"
	"crypto/sha256"
	"fmt"
	"hash/crc32"
	"maps"
	"net/url"
	"reflect"
	"slices"
	"strings"

	"waybill/carrier/carrierkind"
	"waybill/carrier/connector"
	"waybill/internal/egress"
)

// Identity describes an account for comparison with the accounts of other processes and earlier starts.
// It holds no secret.
type Identity struct {
	Name string

	// ID is the name under which the account's work is stored. It is empty unless the file states it or
	// [Catalog.WithIDs] has set it.
	ID string

	// Kind is the adapter, and Number the account number at the carrier.
	Kind, Number string

	// Fingerprint is a hash of the kind, base URL and account number.
	Fingerprint string

	// Settings is a hash of all settings except the name, the id, the secrets and the network settings.
	Settings string

	// Environment is empty for a connector that has not responded, unless its entry says that it is a sandbox.
	Environment carrierkind.Environment

	// MayCross is true if the account can enter or leave its sandbox with the same Settings, through its secret or its connector.
	MayCross bool

	// Clues holds the fingerprints and hashes of settings that the entry would have in a known environment.
	Clues map[string]carrierkind.Environment
}

// Identities describes the accounts, ordered by name.
func (c *Catalog) Identities() []Identity {
	var all []Identity
	for _, name := range c.Names() {
		all = append(all, c.carriers[name].identity())
	}
	return all
}

// DefaultsHash is a hash of the default carrier, the default sender and the methods.
func (c *Catalog) DefaultsHash() string {
	parts := []string{c.DefaultCarrier, describe(reflect.ValueOf(c.DefaultShipFrom))}
	for _, name := range slices.Sorted(maps.Keys(c.methods)) {
		parts = append(parts, describe(reflect.ValueOf(c.methods[name])))
	}
	return hash(parts...)
}

// ID returns the name under which the named account's work is stored. An unknown name is returned unchanged.
func (c *Catalog) ID(name string) string { return cmp.Or(c.carriers[name].entry.ID, name) }

// Name returns the configured name of the account with the given id. An unknown id is returned unchanged.
func (c *Catalog) Name(id string) string {
	for _, account := range c.carriers {
		if account.entry.ID == id {
			return account.entry.Name
		}
	}
	return id
}

// WithIDs returns a catalog whose adapters are named by their account's id. ids maps each configured name
// to its id. It may also map former names, which the catalog then accepts but does not list.
func (c *Catalog) WithIDs(ids map[string]string) (*Catalog, error) {
	bound := *c
	bound.carriers = maps.Clone(c.carriers)
	byID := map[string]listed{}
	for _, name := range c.Names() {
		account := c.carriers[name]
		account.entry.ID = cmp.Or(ids[name], c.ID(name))
		if account.carrier.Name() != account.entry.ID {
			var err error
			if account.carrier, err = account.entry.adapter(); err != nil {
				return nil, fmt.Errorf("account %s: %w", name, err)
			}
			if loaded, ok := c.carriers[name].carrier.(connector.Account); ok {
				account.carrier.(connector.Account).Adopt(loaded.Declared())
			}
		}
		bound.carriers[name], byID[account.entry.ID] = account, account
	}
	for name, id := range ids {
		_, configured := c.carriers[name]
		if account, known := byID[id]; known && !configured {
			bound.carriers[name] = account
		}
	}
	return &bound, nil
}

func (l listed) identity() Identity {
	e := l.entry
	kind, _ := carrierkind.Named(e.Kind)
	id := Identity{
		Name: e.Name, ID: e.ID, Kind: e.Kind, Number: e.Account,
		Environment: l.environment(), Clues: e.clues(),
		MayCross: !e.Sandbox && (kind.Sandbox.KeyPrefix != "" || e.Kind == carrierkind.Connector),
	}
	if connector.Undeclared(l.carrier) && l.isProduction() {
		id.Environment = ""
	}
	id.Fingerprint, id.Settings = e.hashes()
	return id
}

func (e entry) hashes() (fingerprint, settings string) {
	if u, err := url.Parse(e.identityURL); err == nil {
		e.BaseURL = u.Scheme + "://" + strings.ToLower(u.Host) + strings.TrimRight(u.Path, "/")
	}
	fingerprint = hash(e.Kind, e.BaseURL, e.Account)
	// Where secrets and certificates are kept may differ between hosts.
	e.Name, e.ID, e.Egress = "", "", egress.Settings{}
	e.SecretFile, e.SecretEnv, e.TrackingSecretFile, e.TrackingSecretEnv = "", "", "", ""
	return fingerprint, hash(describe(reflect.ValueOf(e)))
}

// optionsSum is stored with open calls, so it must stay the same in every release.
func (e entry) optionsSum() int32 {
	return int32(crc32.ChecksumIEEE(fmt.Appendf(nil, "%s %v", e.Currency, e.Options))>>1) | 1
}

// describe encodes the exported fields of a struct, which excludes the secrets of an entry. It omits zero
// values, so that a release that adds a setting computes the same hash for the same file.
func describe(v reflect.Value) string {
	if v = reflect.Indirect(v); !v.IsValid() {
		return ""
	}
	if v.Kind() != reflect.Struct {
		return fmt.Sprint(v.Interface())
	}
	fields := map[string]string{}
	for i := range v.NumField() {
		if f := v.Type().Field(i); f.IsExported() && !v.Field(i).IsZero() {
			fields[f.Name] = describe(v.Field(i))
		}
	}
	return fmt.Sprintf("%q", fields)
}

func hash(parts ...string) string {
	return fmt.Sprintf("%.12x", sha256.Sum256(fmt.Appendf(nil, "%q", parts)))
}
