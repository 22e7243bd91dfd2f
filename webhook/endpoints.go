package webhook

import (
	"context"
	"crypto/rand"
	"encoding/base64"
	"errors"
	"fmt"
	"net/netip"
	"net/url"
	"slices"
	"time"
	"uuid"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgconn"
	"github.com/jackc/pgx/v5/pgxpool"

	"waybill/outbox/events"
	"waybill/storage/audit"
)

// Overlap is how long events are also signed with the previous secret after [Endpoints.Rotate].
const Overlap = 24 * time.Hour

var (
	// ErrUnknownEndpoint means that no endpoint has the given id.
	ErrUnknownEndpoint = errors.New("there is no such endpoint")

	// ErrDisabled means that a test or a redelivery names a disabled endpoint.
	ErrDisabled = errors.New("it is disabled: enable it first, with \"waybill webhooks enable\"")

	// ErrUnknownCaller means that no API key has been created for the caller.
	ErrUnknownCaller = errors.New("there is no such caller: create an API key for it first")

	// ErrNeedsKeyring is returned instead of storing a plain secret in a database that holds encrypted ones.
	ErrNeedsKeyring = errors.New("this database encrypts signing secrets: set " + KeysVariable)

	// ErrTaken means that the caller already has an enabled endpoint with the same URL or topic.
	ErrTaken = errors.New("the caller already has an enabled endpoint with this URL or topic; see \"waybill webhooks list\". For a new signing secret, rotate it")
)

// Endpoints manages all callers' endpoints. Every change is recorded in the audit log; see [audit.WithActor].
type Endpoints struct {
	db      *pgxpool.Pool
	keyring *Keyring
}

// NewEndpoints returns an Endpoints that encrypts the secrets it stores, unless keyring is nil.
func NewEndpoints(db *pgxpool.Pool, keyring *Keyring) *Endpoints {
	return &Endpoints{db: db, keyring: keyring}
}

// Endpoint is a URL or a Kafka topic that receives one caller's events.
type Endpoint struct {
	ID         uuid.UUID
	CallerID   string
	URL        string
	Types      []events.Type // empty for all types except scans and tracking
	CreatedAt  time.Time
	DisabledAt *time.Time
	Condition  Condition
	Failures   int // consecutive failures
	Due        int // events waiting for delivery; only [Endpoints.List] counts them
}

const maxURL = 2000

// CheckURL validates an endpoint's URL. It requires HTTPS, except for loopback addresses. Whether the host's address is
// allowed is checked on delivery, because a name may resolve differently by then.
func CheckURL(text string) error {
	u, err := url.Parse(text)
	switch {
	case err != nil, u.Host == "", len(text) > maxURL:
		return fmt.Errorf("an endpoint's URL is like https://orders.example.com/waybill, of at most %d characters", maxURL)
	case u.User != nil, u.Fragment != "":
		return errors.New("an endpoint's URL has neither a user nor a fragment: events are signed, which proves more than a password")
	case u.Scheme == "https", u.Scheme == "http" && isLoopback(u.Hostname()):
		return nil
	default:
		return errors.New("the URL must begin with https://. Use http:// only for 127.0.0.1, ::1 or localhost")
	}
}

func isLoopback(host string) bool {
	addr, err := netip.ParseAddr(host)
	return host == "localhost" || err == nil && addr.IsLoopback()
}

// CheckTypes returns an error for the first type that is not in [events.Types].
func CheckTypes(types []events.Type) error {
	for _, t := range types {
		if !slices.Contains(events.Types, t) {
			return fmt.Errorf("%q is not an event type; use one of %q", t, events.Types)
		}
	}
	return nil
}

// Create adds an endpoint for the caller's future events, and returns its id and its signing secret ("whsec_…").
func (s *Endpoints) Create(
	ctx context.Context, callerID, address string, types []events.Type,
) (id uuid.UUID, secret string, err error) {
	if err := errors.Join(CheckURL(address), CheckTypes(types)); err != nil {
		return id, "", err
	}
	if err := s.requireKeyring(ctx); err != nil {
		return id, "", err
	}
	return s.insert(ctx, callerID, address, types)
}

func (s *Endpoints) insert(
	ctx context.Context, callerID, address string, types []events.Type,
) (id uuid.UUID, secret string, err error) {
	id = uuid.NewV7()
	key := newSecret()
	err = pgx.BeginFunc(ctx, s.db, func(tx pgx.Tx) error {
		tag, err := tx.Exec(ctx, `
			INSERT INTO webhook_endpoints (endpoint_id, caller_id, url, types, secret, rests_until)
			SELECT $1, caller_id, url, $4, $5, `+awake+` FROM callers, (SELECT $3::text AS url) AS u WHERE caller_id = $2`,
			id, callerID, address, append([]events.Type{}, types...), s.keyring.seal(id, key))
		if err != nil {
			return err
		}
		if tag.RowsAffected() == 0 {
			return ErrUnknownCaller
		}
		return audit.Record(ctx, tx, audit.CreateEndpoint, id.String(), Endpoint{CallerID: callerID, URL: address}.describe())
	})
	switch {
	case isTaken(err):
		return id, "", ErrTaken
	case err != nil:
		return id, "", fmt.Errorf("creating an endpoint of caller %s: %w", callerID, err)
	}
	return id, reveal(key), nil
}

// describe is the detail of an endpoint's audit entries. It omits the URL's path and query, which may hold a secret.
func (e Endpoint) describe() string {
	if topic := e.Topic(); topic != "" {
		return fmt.Sprintf("Caller %s, Kafka topic %s", e.CallerID, topic)
	}
	u, err := url.Parse(e.URL)
	if err != nil {
		return "Caller " + e.CallerID
	}
	return fmt.Sprintf("Caller %s, host %s", e.CallerID, u.Host)
}

// isTaken recognises the constraint that a caller has each URL once.
func isTaken(err error) bool {
	pg, ok := errors.AsType[*pgconn.PgError](err)
	return ok && pg.ConstraintName == "webhook_endpoints_active"
}

func newSecret() []byte {
	key := make([]byte, 32)
	_, _ = rand.Read(key) // It never fails: it ends the program.
	return key
}

// reveal spells a secret as the standard does.
func reveal(key []byte) string { return "whsec_" + base64.StdEncoding.EncodeToString(key) }

// Rotate replaces an endpoint's signing secret, and returns the new one. Events are also signed with the previous secret
// for [Overlap], or until the next rotation.
func (s *Endpoints) Rotate(ctx context.Context, id uuid.UUID) (string, error) {
	var topic bool
	err := s.db.QueryRow(ctx, `SELECT EXISTS (SELECT FROM webhook_endpoints WHERE endpoint_id = $1 AND `+isTopic+`)`, id).Scan(&topic)
	if err != nil {
		return "", fmt.Errorf("reading endpoint %s: %w", id, err)
	}
	if topic {
		return "", errTopicSecret
	}
	if err := s.requireKeyring(ctx); err != nil {
		return "", err
	}
	key := newSecret()
	return reveal(key), s.change(ctx, "rotating the secret of", audit.RotateSecret, id, `
		UPDATE webhook_endpoints
		SET old_secret = secret, old_secret_until = now() + make_interval(secs => $3), secret = $2
		WHERE endpoint_id = $1`, s.keyring.seal(id, key), Overlap.Seconds())
}

// Disable stops deliveries to an endpoint. Events that were already queued are sent if it is enabled again, but events that
// occur while it is disabled are never sent. For an endpoint that is [Gone], Disable confirms that it stays disabled.
func (s *Endpoints) Disable(ctx context.Context, id uuid.UUID) error {
	return s.change(ctx, "disabling", audit.DisableEndpoint, id, `
		UPDATE webhook_endpoints SET disabled_at = coalesce(disabled_at, now()), gone = false
		WHERE endpoint_id = $1 AND (disabled_at IS NULL OR gone)`)
}

// Enable resumes deliveries to an endpoint, and resets its failure count and its backoff.
func (s *Endpoints) Enable(ctx context.Context, id uuid.UUID) error {
	return s.change(ctx, "enabling", audit.EnableEndpoint, id, `
		UPDATE webhook_endpoints SET disabled_at = NULL, gone = false, failures = 0, rests_until = `+awake+`
		WHERE endpoint_id = $1 AND (disabled_at IS NOT NULL OR failures > 0 OR rests_until IS DISTINCT FROM `+awake+`)`)
}

// change runs an update of one endpoint, whose id is $1, and audits it if it changed the row.
func (s *Endpoints) change(ctx context.Context, what string, action audit.Action, id uuid.UUID, sql string, args ...any) error {
	err := pgx.BeginFunc(ctx, s.db, func(tx pgx.Tx) error {
		var e Endpoint
		err := tx.QueryRow(ctx, `SELECT caller_id, url FROM webhook_endpoints WHERE endpoint_id = $1`, id).Scan(&e.CallerID, &e.URL)
		if errors.Is(err, pgx.ErrNoRows) {
			return ErrUnknownEndpoint
		}
		if err != nil {
			return err
		}
		tag, err := tx.Exec(ctx, sql, append([]any{id}, args...)...)
		if err != nil || tag.RowsAffected() == 0 {
			return err
		}
		return audit.Record(ctx, tx, action, id.String(), e.describe())
	})
	switch {
	case isTaken(err):
		return ErrTaken
	case err != nil:
		return fmt.Errorf("%s endpoint %s: %w", what, id, err)
	}
	return nil
}
