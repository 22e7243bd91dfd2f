// Package tlscert serves a TLS certificate from files and reloads it when they change.
package tlscert

import (
	"bytes"
	"cmp"
	"crypto/tls"
	"errors"
	"fmt"
	"sync"
	"time"

	"go.uber.org/zap"

	"waybill/internal/settingsfile"
)

// checkInterval is the minimum time between two reads of the files.
const checkInterval = 5 * time.Second

// Settings name the certificate's files.
type Settings struct {
	CertFile string `name:"tls-cert-file" env:"WAYBILL_TLS_CERT_FILE" placeholder:"FILE" help:"PEM certificate chain. With it, the API serves HTTPS only. Reloaded when it changes."`
	KeyFile  string `name:"tls-key-file" env:"WAYBILL_TLS_KEY_FILE" placeholder:"FILE" help:"PEM private key of the certificate."`
}

// Check reports a certificate without a key, or the reverse.
func (s Settings) Check() error {
	if (s.CertFile == "") != (s.KeyFile == "") {
		return errors.New("WAYBILL_TLS_CERT_FILE and WAYBILL_TLS_KEY_FILE must be set together")
	}
	return nil
}

// Config loads the certificate and returns a server configuration, or nil if TLS is off.
func (s Settings) Config(logger *zap.Logger, now func() time.Time) (*tls.Config, error) {
	if s == (Settings{}) {
		return nil, nil
	}
	r := &reloader{files: s, logger: logger, now: now, checked: now()}
	if err := r.load(); err != nil {
		return nil, fmt.Errorf("loading WAYBILL_TLS_CERT_FILE and WAYBILL_TLS_KEY_FILE: %w", err)
	}
	return &tls.Config{MinVersion: tls.VersionTLS12, NextProtos: []string{"http/1.1"}, GetCertificate: r.certificate}, nil
}

type reloader struct {
	files  Settings
	logger *zap.Logger
	now    func() time.Time

	mu      sync.Mutex
	checked time.Time
	chain   []byte // the file that current was parsed from
	current *tls.Certificate
}

func (r *reloader) certificate(*tls.ClientHelloInfo) (*tls.Certificate, error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if now := r.now(); now.Sub(r.checked) >= checkInterval {
		r.checked = now
		if err := r.load(); err != nil {
			r.logger.Warn("cannot reload the TLS certificate; keeping the previous one", zap.Error(err))
		}
	}
	return r.current, nil
}

// load compares content, because a renewal need not change the modification time.
func (r *reloader) load() error {
	chain, chainErr := settingsfile.Read(r.files.CertFile, settingsfile.Credentials)
	key, err := settingsfile.Read(r.files.KeyFile, settingsfile.Credentials)
	if err := cmp.Or(chainErr, err); err != nil {
		return err
	}
	if r.current != nil && bytes.Equal(chain, r.chain) {
		return nil
	}
	pair, err := tls.X509KeyPair(chain, key)
	if err != nil {
		return err
	}
	r.chain, r.current = chain, &pair
	r.logger.Info("loaded the TLS certificate", zap.Time("expires_at", pair.Leaf.NotAfter))
	return nil
}
