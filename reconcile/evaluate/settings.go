package evaluate

import (
	"context"
	"errors"
	"time"

	"github.com/jackc/pgx/v5"

	"waybill/carrier/invoice"
)

// Settings are a carrier's parameters. They are saved, and shared by all commands and the console.
type Settings struct {
	Rules Rules
	// Since is the first day whose labels must be billed, or 0 for all.
	Since invoice.Date
	// Timezone is the IANA zone that turns instants into days. The default is UTC.
	Timezone string
	// KeyTTL is the service's retention of idempotency keys.
	KeyTTL time.Duration
}

// DefaultKeyTTL is the KeyTTL of a carrier that has no saved settings.
const DefaultKeyTTL = 24 * time.Hour

// Overrides are the settings that a command was given. A nil field was not given.
type Overrides struct {
	Rules *Rules
	// GraceDays changes that one field of the rules.
	GraceDays *int
	Since     *invoice.Date
	Timezone  *string
	KeyTTL    *time.Duration

	// FromConfig is true for the nightly configuration, and false for flags.
	FromConfig bool
}

// savedSettings is a carrier's row of reconcile_checkpoints.
type savedSettings struct {
	Settings
	// sources says who set each setting, and also has the entries [rulesFile] and [keyTTLRaised].
	sources map[string]string
}

const fromConfig, fromFlag = "config", "flag"

// Configure sets the request's settings to the carrier's saved ones, changed by the overrides. An
// evaluation that is stored saves them, except for a flag that overrides the nightly configuration:
// that applies to this request only.
func (s *Session) Configure(ctx context.Context, r *Request, o Overrides) error {
	saved, _, err := s.savedSettings(ctx, r.Carrier)
	if err != nil {
		return err
	}
	if o.GraceDays != nil {
		rules := saved.Rules
		if o.Rules != nil {
			rules = *o.Rules
		}
		rules.GraceDays, o.Rules = o.GraceDays, &rules
	}
	r.saved = &saved
	r.Rules = override(&saved, "rules", &saved.Rules, o.Rules, o.FromConfig)
	saved.noteRulesFile()
	r.Since = override(&saved, "since", &saved.Since, o.Since, o.FromConfig)
	r.Timezone = override(&saved, "timezone", &saved.Timezone, o.Timezone, o.FromConfig)
	keptFor := saved.KeyTTL
	r.KeyTTL = override(&saved, "key_ttl", &saved.KeyTTL, o.KeyTTL, o.FromConfig)
	if saved.KeyTTL > keptFor {
		return s.noteLongerRetention(ctx, &saved)
	}
	return nil
}

// override updates one saved setting and returns the value to use.
func override[T any](s *savedSettings, name string, saved, given *T, config bool) T {
	switch {
	case given != nil && config:
		*saved, s.sources[name] = *given, fromConfig
	case given != nil && s.sources[name] == fromConfig:
		return *given
	case given != nil:
		*saved, s.sources[name] = *given, fromFlag
	case config && s.sources[name] != fromFlag:
		// It was removed from the configuration, or never there.
		*saved = *new(T)
		delete(s.sources, name)
	}
	return *saved
}

// savedSettings returns the defaults if the carrier has none. So it does for a role that may not read
// them, as in mode [Isolated].
func (s *Session) savedSettings(ctx context.Context, name string) (saved savedSettings, found bool, err error) {
	saved = savedSettings{Settings: Settings{KeyTTL: DefaultKeyTTL}, sources: make(map[string]string)}
	readable := true
	if s.mode == Isolated {
		err = s.db.QueryRow(ctx, `SELECT has_table_privilege('reconcile_checkpoints', 'SELECT')`).Scan(&readable)
	}
	if err != nil || !readable {
		return saved, false, err
	}
	err = s.db.QueryRow(ctx, `SELECT settings, sources FROM reconcile_checkpoints WHERE carrier = $1`, name).Scan(&saved.Settings, &saved.sources)
	if errors.Is(err, pgx.ErrNoRows) {
		return saved, false, nil
	}
	return saved, err == nil, err
}

// Skip records which carriers the nightly configuration skips. They are left out of accruals and journals.
func (s *Session) Skip(ctx context.Context, names []string) error {
	_, err := s.db.Exec(ctx, `
		WITH added AS (
			INSERT INTO reconcile_checkpoints (carrier, settings, last_copy, skipped)
			SELECT name, $2, 0, true FROM unnest($1::text[]) AS name
			ON CONFLICT DO NOTHING
		)
		UPDATE reconcile_checkpoints SET skipped = NOT skipped WHERE skipped <> coalesce(carrier = ANY ($1), false)`,
		names, Settings{KeyTTL: DefaultKeyTTL})
	return err
}
