package usps

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"regexp"
	"sync"
	"time"

	"golang.org/x/sync/singleflight"

	"waybill/carrier"
	"waybill/carrier/internal/carrierhttp"
)

// pair is what every call of the Labels API bears.
type pair struct {
	access  string // who calls
	payment string // which account pays
}

// authorise returns both tokens, from the cache or fresh. Nothing that is bought was sent yet.
func (a *Adapter) authorise(ctx context.Context) (pair, error) {
	access, err := a.tokens.Token(ctx)
	if err != nil {
		return pair{}, err
	}
	payment, err := a.payments.get(ctx, access)
	return pair{access: access, payment: payment}, err
}

// observe drops both tokens after a 401, because USPS does not say which one it refused.
func (a *Adapter) observe(t pair, answer carrierhttp.Answer) carrierhttp.Answer {
	if answer.Status == http.StatusUnauthorized {
		a.payments.forget(t.payment)
	}
	return a.tokens.Observe(t.access, answer)
}

// The authorisation's age is not in the answer. Clients count on eight hours (seen in clients), so six
// are kept; one refused earlier is forgotten then.
const (
	paymentAge     = 6 * time.Hour
	paymentTimeout = 10 * time.Second
)

// payments keeps the payment authorisation token, fetched by one request however many wait for one.
type payments struct {
	now     func() time.Time
	fetch   func(ctx context.Context, access string) (string, error)
	flights singleflight.Group

	mu    sync.Mutex
	token string
	until time.Time

	// failures spaces out requests with the access token of the latest failure.
	failures   carrierhttp.Backoff
	failedWith string
}

func (p *payments) get(ctx context.Context, access string) (string, error) {
	if token := p.kept(); token != "" {
		return token, nil
	}
	flight := p.flights.DoChan("", func() (any, error) {
		ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), paymentTimeout)
		defer cancel()
		if token := p.kept(); token != "" {
			return token, nil // The flight before this one had landed when ours was to begin.
		}
		return p.refresh(ctx, access)
	})
	select {
	case <-ctx.Done():
		return "", ctx.Err()
	case r := <-flight:
		token, _ := r.Val.(string)
		return token, r.Err
	}
}

// kept is the token, or nothing if it is missing or too old.
func (p *payments) kept() string {
	p.mu.Lock()
	defer p.mu.Unlock()
	if !p.now().Before(p.until) {
		return ""
	}
	return p.token
}

func (p *payments) refresh(ctx context.Context, access string) (string, error) {
	if err := p.recentFailure(access); err != nil {
		return "", err
	}
	token, err := p.fetch(ctx, access)
	p.mu.Lock()
	defer p.mu.Unlock()
	if err != nil {
		p.failures.Fail(p.now(), err, carrierhttp.Blocked(err).RetryAfter)
		p.failedWith = access
		return "", err
	}
	p.token, p.until, p.failures = token, p.now().Add(paymentAge), carrierhttp.Backoff{}
	return token, nil
}

func (p *payments) recentFailure(access string) error {
	p.mu.Lock()
	defer p.mu.Unlock()
	if access != p.failedWith {
		return nil
	}
	return p.failures.Err(p.now())
}

func (p *payments) forget(token string) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.token == token {
		p.token = ""
	}
}

// role is who takes part in a payment.
type role struct {
	Name          string `json:"roleName"`
	CRID          string `json:"CRID"`
	MID           string `json:"MID"`
	ManifestMID   string `json:"manifestMID"`
	AccountType   string `json:"accountType,omitzero"`
	AccountNumber string `json:"accountNumber,omitzero"`
}

var errNoPayment = errors.New("the carrier gave no payment authorisation")

// authorisePayment asks for a payment authorisation token. It charges nothing.
func (a *Adapter) authorisePayment(ctx context.Context, access string) (string, error) {
	party := role{CRID: a.cfg.CRID, MID: a.cfg.MID, ManifestMID: a.cfg.ManifestMID}
	payer, owner := party, party
	payer.Name, payer.AccountType, payer.AccountNumber = "PAYER", "EPS", a.cfg.Account
	owner.Name = "LABEL_OWNER"
	body := map[string][]role{"roles": {payer, owner}}
	req := a.client.Request(ctx, http.MethodPost, "payments", "v3", "payment-authorization")
	req.Header.Set("Authorization", "Bearer "+access)
	answer, err := a.client.DoJSON(req, body)
	if err != nil {
		return "", err
	}
	if !answer.Succeeded() {
		return "", paymentError(a.tokens.Observe(access, answer))
	}
	var authorised struct {
		Token string `json:"paymentAuthorizationToken"`
	}
	if !answer.Decode(&authorised) || authorised.Token == "" {
		return "", errNoPayment
	}
	return authorised.Token, nil
}

// USPS refuses a missing scope and an unusable credit card with status 401, so only the message tells them from a bad token.
var (
	missingScope  = regexp.MustCompile(`(?i)\bOAuth scope\b|\bapplication identifier\b`)
	paymentMethod = regexp.MustCompile(`(?i)\b(credit card|payment method)\b`)
)

// paymentError blames the account for every 400, because the request holds nothing but its settings.
func paymentError(answer carrierhttp.Answer) error {
	c, documented := readComplaint(answer)
	invalid := answer.Status == http.StatusBadRequest
	refused := invalid && !c.has(transientCodes) || answer.Status == http.StatusUnauthorized || answer.Status == http.StatusForbidden
	err := answer.ProbeError()
	switch message := c.message(); {
	case !documented || !refused:
	case missingScope.MatchString(message):
		err = answer.Explain(carrier.BadCredentials, "Ask USPS to grant the application access to its Payments and Labels APIs")
	case c.fault() == carrier.OutOfFunds, paymentMethod.MatchString(message), carrierhttp.MentionsFunds(message):
		err = answer.Explain(carrier.OutOfFunds, "Check the EPS account's balance and payment method")
	case invalid, c.fault() != "", answer.Fault() != "":
		err = answer.Explain(carrier.BadCredentials, "Check account, crid, mid and manifest_mid")
	}
	return fmt.Errorf("%w: %w", errNoPayment, err)
}
