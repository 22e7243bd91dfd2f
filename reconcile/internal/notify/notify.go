// Package notify sends the nightly summary by SMTP and by webhook.
package notify

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strconv"
	"time"
	"uuid"

	standardwebhooks "github.com/standard-webhooks/standard-webhooks/libraries/go"
	"github.com/wneessen/go-mail"

	"waybill/internal/loop"
	"waybill/internal/settingsfile"
)

// Config lists where to send. Both fields are optional.
type Config struct {
	SMTP    *SMTP    `yaml:"smtp"`
	Webhook *Webhook `yaml:"webhook"`
}

// SMTP is a mail server and the recipients.
type SMTP struct {
	Host string `yaml:"host"`
	// Port defaults to 587, or 465 with implicit TLS.
	Port int `yaml:"port"`
	// TLS is starttls (the default, and mandatory), implicit or none.
	TLS         string   `yaml:"tls"`
	User        string   `yaml:"user"`
	PasswordEnv string   `yaml:"password_env"`
	From        string   `yaml:"from"`
	To          []string `yaml:"to"`
}

// Webhook receives the summary as JSON.
type Webhook struct {
	// URLEnv names a variable with the URL, for URLs that contain a secret.
	URL    string `yaml:"url"`
	URLEnv string `yaml:"url_env"`
	// SecretEnv names the variable with a Standard Webhooks signing secret. It is optional.
	SecretEnv string `yaml:"secret_env"`
}

// Message is a summary as mail and as JSON.
type Message struct {
	Subject, Text string
	JSON          []byte
}

const (
	attemptTimeout = 20 * time.Second
	retries        = 2
)

// Validate checks the configuration without connecting.
func (c Config) Validate() error {
	if w := c.Webhook; w != nil && (w.URL == "") == (w.URLEnv == "") {
		return errors.New("notify.webhook needs either url or url_env")
	}
	s := c.SMTP
	if s == nil {
		return nil
	}
	if s.Host == "" || len(s.To) == 0 || !slices.Contains([]string{"", "starttls", "implicit", "none"}, s.TLS) {
		return errors.New("notify.smtp needs host, from and to; tls is starttls, implicit or none")
	}
	_, err := s.compose(Message{})
	return err
}

// Send tries every destination, whether or not another fails.
func (c Config) Send(ctx context.Context, getenv func(string) string, m Message) error {
	var errs []error
	pause := loop.Backoff{Initial: 500 * time.Millisecond, Max: time.Minute, Tries: 1 + retries}
	try := func(what string, send func() error) {
		if err := pause.Retry(ctx, send); err != nil {
			errs = append(errs, fmt.Errorf("sending the summary by %s: %w", what, err))
		}
	}
	if c.SMTP != nil {
		try("mail", func() error { return c.SMTP.send(ctx, getenv, m) })
	}
	if c.Webhook != nil {
		id := uuid.New().String()
		try("webhook", func() error { return c.Webhook.send(ctx, getenv, id, m.JSON) })
	}
	return errors.Join(errs...)
}

func (s *SMTP) compose(m Message) (*mail.Msg, error) {
	msg := mail.NewMsg()
	msg.Subject(m.Subject)
	msg.SetBodyString(mail.TypeTextPlain, m.Text)
	if err := cmp.Or(msg.From(s.From), msg.To(s.To...)); err != nil {
		return nil, fmt.Errorf("notify.smtp: from and to must be mail addresses: %w", err)
	}
	return msg, nil
}

func (s *SMTP) send(ctx context.Context, getenv func(string) string, m Message) error {
	options := []mail.Option{mail.WithTimeout(attemptTimeout), mail.WithPort(cmp.Or(s.Port, 587))}
	switch s.TLS {
	case "implicit":
		options = append(options, mail.WithSSL(), mail.WithPort(cmp.Or(s.Port, 465)))
	case "none":
		options = append(options, mail.WithTLSPolicy(mail.NoTLS))
	}
	if s.User != "" {
		options = append(options, mail.WithSMTPAuth(mail.SMTPAuthAutoDiscover), mail.WithUsername(s.User), mail.WithPassword(getenv(s.PasswordEnv)))
	}
	msg, composeErr := s.compose(m)
	client, err := mail.NewClient(s.Host, options...)
	if err := cmp.Or(composeErr, err); err != nil {
		return err
	}
	return client.DialAndSendWithContext(ctx, msg)
}

func (w *Webhook) send(ctx context.Context, getenv func(string) string, id string, body []byte) error {
	request, err := http.NewRequestWithContext(ctx, http.MethodPost, cmp.Or(w.URL, getenv(w.URLEnv)), bytes.NewReader(body))
	if err != nil || request.Host == "" {
		return loop.Permanent(errors.New("its URL is empty or invalid"))
	}
	request.Header.Set("Content-Type", "application/json")
	request.Header.Set("Webhook-Id", id)
	if w.SecretEnv != "" {
		secret, err := settingsfile.Variable(getenv, w.SecretEnv)
		if err == nil && !sign(request.Header, secret, id, body) {
			err = fmt.Errorf("%s must hold whsec_ followed by base64", w.SecretEnv)
		}
		if err != nil {
			return loop.Permanent(fmt.Errorf("secret_env: %w", err))
		}
	}
	client := http.Client{Timeout: attemptTimeout, CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse }}
	response, err := client.Do(request)
	if err != nil {
		return errors.Unwrap(err) // Without the URL, which may be a secret.
	}
	if _ = response.Body.Close(); response.StatusCode/100 != 2 {
		return fmt.Errorf("the receiver responded with status %d", response.StatusCode)
	}
	return nil
}

func sign(h http.Header, secret, id string, body []byte) bool {
	signer, err := standardwebhooks.NewWebhook(secret)
	if err != nil || secret == "" {
		return false
	}
	now := time.Now() //nolint:forbidigo // The receiver compares it with its own clock.
	signature, err := signer.Sign(id, now, body)
	h.Set("Webhook-Timestamp", strconv.FormatInt(now.Unix(), 10))
	h.Set("Webhook-Signature", signature)
	return err == nil
}
