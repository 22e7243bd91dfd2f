package webhook

import (
	"bytes"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/netip"
	"os"
	"strconv"
	"strings"
	"syscall"
	"time"

	"code.dny.dev/ssrf"
	standardwebhooks "github.com/standard-webhooks/standard-webhooks/libraries/go"

	"waybill/internal/fault"
	"waybill/internal/tracing"
)

const (
	// Timeout is how long an endpoint may take to respond. Standard Webhooks recommends 15 to 30 seconds.
	Timeout = 15 * time.Second

	// maxAnswer is how much of an answer is read, and thrown away, to keep its connection.
	maxAnswer = 16 << 10
)

// outcome is what became of one request, in a word for the log and the metrics.
type outcome string

const (
	accepted    outcome = "accepted"    // any 2xx
	refused     outcome = "refused"     // any other status, redirects too
	timedOut    outcome = "timed_out"   // no answer in time
	unreachable outcome = "unreachable" // no connection, or it broke
	forbidden   outcome = "forbidden"   // the address is none that may be called
)

// answer is what an endpoint said.
type answer struct {
	outcome    outcome
	status     int
	retryAfter time.Duration

	// reason is the cause of a Kafka failure. keepsPlace is true if it lies with the topic and not with the
	// event, which then stays first in line without a delay of its own.
	reason     string
	keepsPlace bool
}

// errForbidden is an address that no endpoint may have.
var errForbidden = ssrf.ErrProhibitedIP

// newGuard judges addresses: public ones pass, and those of the networks that are allowed.
func newGuard(allowed []netip.Prefix) func(network, address string, _ syscall.RawConn) error {
	var v4, v6 []netip.Prefix
	for _, network := range allowed {
		if network.Addr().Is4() {
			v4 = append(v4, network)
		} else {
			v6 = append(v6, network)
		}
	}
	return ssrf.New(ssrf.WithAnyPort(), ssrf.WithAllowedV4Prefixes(v4...), ssrf.WithAllowedV6Prefixes(v6...)).Safe
}

// newClient makes the client that calls endpoints. Addresses are judged when they are dialled, whatever the
// name has led to before. It follows no redirect, and asks no proxy, which would dial for it.
func newClient(allowed []netip.Prefix) *http.Client {
	return &http.Client{
		Transport: &http.Transport{
			DialContext:            (&net.Dialer{Timeout: Timeout / 3, Control: newGuard(allowed)}).DialContext,
			TLSClientConfig:        &tls.Config{MinVersion: tls.VersionTLS12},
			ForceAttemptHTTP2:      true,
			MaxIdleConnsPerHost:    newEventBounds.most + 2*retryBounds.most,
			IdleConnTimeout:        time.Minute,
			MaxResponseHeaderBytes: maxAnswer,
		},
		CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse },
		Timeout:       Timeout,
	}
}

// post sends one event once.
func (s *Sender) post(ctx context.Context, e endpoint, id string, body []byte) (answer, error) {
	now := s.cfg.Now()
	req, err := http.NewRequestWithContext(ctx, http.MethodPost, e.url, bytes.NewReader(body))
	if err != nil {
		return answer{}, fmt.Errorf("the URL of endpoint %s cannot be called", e.id) // Which may hold a secret.
	}
	signatures, err := sign(e.secrets, id, now, body)
	if err != nil {
		return answer{}, fmt.Errorf("signing for endpoint %s: %w", e.id, err)
	}
	req.Header.Set("Content-Type", "application/json")
	if parent := tracing.Parent(ctx); parent != "" {
		req.Header.Set(tracing.Header, parent)
	}
	req.Header.Set("User-Agent", "Waybill")
	req.Header.Set(standardwebhooks.HeaderWebhookID, id)
	req.Header.Set(standardwebhooks.HeaderWebhookTimestamp, strconv.FormatInt(now.Unix(), 10))
	req.Header.Set(standardwebhooks.HeaderWebhookSignature, signatures)
	if err := fault.Point(ctx, "webhook", "before_send"); err != nil {
		return answer{}, err
	}
	resp, err := s.client.Do(req)
	if err != nil {
		return answer{outcome: failure(err)}, nil
	}
	defer resp.Body.Close()
	_, _ = io.CopyN(io.Discard, resp.Body, maxAnswer) // The status says it all.
	a := answer{outcome: accepted, status: resp.StatusCode}
	if resp.StatusCode/100 != 2 {
		a.outcome, a.retryAfter = refused, retryAfter(resp.Header, now)
	}
	return a, fault.Point(ctx, "webhook", "after_answer")
}

// sign makes one signature with each secret: while a secret is changed, a receiver knows one of them.
func sign(secrets [][]byte, id string, at time.Time, body []byte) (string, error) {
	signatures := make([]string, len(secrets))
	for i, secret := range secrets {
		signer, err := standardwebhooks.NewWebhookRaw(secret)
		if err != nil {
			return "", err
		}
		if signatures[i], err = signer.Sign(id, at, body); err != nil {
			return "", err
		}
	}
	return strings.Join(signatures, " "), nil
}

// failure names an error of the client, whose text may hold the URL and with it a secret.
func failure(err error) outcome {
	switch {
	case errors.Is(err, errForbidden):
		return forbidden
	case errors.Is(err, context.DeadlineExceeded), errors.Is(err, os.ErrDeadlineExceeded):
		return timedOut
	default:
		return unreachable
	}
}

// longestWait is as long as an endpoint may ask to be left alone.
const longestWait = 24 * time.Hour

// retryAfter reads how long an endpoint wants to be left alone: seconds, or a date.
func retryAfter(h http.Header, now time.Time) time.Duration {
	text := h.Get("Retry-After")
	wait := time.Duration(0)
	if seconds, err := strconv.ParseUint(text, 10, 31); err == nil {
		wait = time.Duration(seconds) * time.Second
	} else if at, err := http.ParseTime(text); err == nil {
		wait = at.Sub(now)
	}
	return min(max(wait, 0), longestWait)
}
