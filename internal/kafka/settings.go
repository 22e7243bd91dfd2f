package kafka

import (
	"cmp"
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"strconv"
	"strings"
	"syscall"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/sasl"
	"github.com/twmb/franz-go/pkg/sasl/plain"
	"github.com/twmb/franz-go/pkg/sasl/scram"

	"waybill/internal/settingsfile"
)

// PasswordVariable holds the SASL password. Like other secrets, it has no flag.
const PasswordVariable = "WAYBILL_KAFKA_PASSWORD" //nolint:gosec // G101: the name of a variable.

const dialTimeout = 5 * time.Second

var errPlaintextPassword = errors.New("WAYBILL_KAFKA_SASL=plain would send the password unencrypted: set WAYBILL_KAFKA_TLS=true")

// Settings are the flags and environment variables that configure the connection to Kafka.
type Settings struct {
	Brokers  []string `name:"kafka-brokers" env:"WAYBILL_KAFKA_BROKERS" placeholder:"HOST:PORT" help:"Kafka bootstrap brokers, separated by commas (default: Kafka is off)."`
	TLS      bool     `name:"kafka-tls" env:"WAYBILL_KAFKA_TLS" help:"Connect to Kafka with TLS. A CA file or a client certificate also turns it on."`
	CAFile   string   `name:"kafka-ca-file" env:"WAYBILL_KAFKA_CA_FILE" placeholder:"FILE" help:"PEM authorities that sign the brokers' certificates (default: the system's)."`
	CertFile string   `name:"kafka-cert-file" env:"WAYBILL_KAFKA_CERT_FILE" placeholder:"FILE" help:"PEM client certificate for Kafka. It is read again for each connection."`
	KeyFile  string   `name:"kafka-key-file" env:"WAYBILL_KAFKA_KEY_FILE" placeholder:"FILE" help:"PEM private key of the Kafka client certificate."`
	SASL     string   `name:"kafka-sasl" env:"WAYBILL_KAFKA_SASL" placeholder:"MECHANISM" help:"SASL mechanism for Kafka: plain, scram-sha-256 or scram-sha-512 (default: none)."`
	Username string   `name:"kafka-username" env:"WAYBILL_KAFKA_USERNAME" placeholder:"NAME" help:"SASL user for Kafka. The password comes from WAYBILL_KAFKA_PASSWORD."`
}

// options validates the settings and converts them to the client's options.
func (s Settings) options(getenv func(string) string) ([]kgo.Opt, error) {
	brokers, loopback, err := s.brokers()
	if err != nil {
		return nil, err
	}
	encrypted, err := s.tlsConfig()
	if err != nil {
		return nil, err
	}
	mechanism, err := s.mechanism(getenv(PasswordVariable))
	if err != nil {
		return nil, err
	}
	dialer := &net.Dialer{Timeout: dialTimeout}
	dial := dialer.DialContext
	switch {
	case encrypted != nil:
		dial = (&tls.Dialer{NetDialer: dialer, Config: encrypted}).DialContext
	case strings.EqualFold(s.SASL, "plain"):
		if !loopback {
			return nil, errPlaintextPassword
		}
		dialer.ControlContext = requireLoopback // A local broker may advertise remote ones.
	}
	options := []kgo.Opt{kgo.SeedBrokers(brokers...), kgo.Dialer(dial)}
	if mechanism != nil {
		options = append(options, kgo.SASL(mechanism))
	}
	return options, nil
}

// brokers returns the bootstrap addresses, and whether all are on this machine.
func (s Settings) brokers() (brokers []string, loopback bool, err error) {
	loopback = true
	for i, broker := range s.Brokers {
		broker = strings.TrimSpace(broker)
		host, port, splitErr := net.SplitHostPort(broker)
		number, err := strconv.ParseUint(port, 10, 16)
		if cmp.Or(splitErr, err) != nil || number == 0 || host == "" || strings.ContainsAny(host, "/@ ") {
			// The value is not shown, because a URL pasted here may contain a password.
			return nil, false, fmt.Errorf("WAYBILL_KAFKA_BROKERS: broker %d is not a HOST:PORT such as kafka-1.example.com:9092", i+1)
		}
		brokers, loopback = append(brokers, broker), loopback && isLoopback(host)
	}
	return brokers, loopback, nil
}

func isLoopback(host string) bool {
	addr, err := netip.ParseAddr(host)
	return host == "localhost" || err == nil && addr.IsLoopback()
}

func requireLoopback(_ context.Context, _, address string, _ syscall.RawConn) error {
	if host, _, err := net.SplitHostPort(address); err != nil || !isLoopback(host) {
		return errPlaintextPassword
	}
	return nil
}

// tlsConfig returns nil if TLS is off.
func (s Settings) tlsConfig() (*tls.Config, error) {
	if !s.TLS && s.CAFile == "" && s.CertFile == "" && s.KeyFile == "" {
		return nil, nil
	}
	config := &tls.Config{MinVersion: tls.VersionTLS12}
	if s.CAFile != "" {
		authorities, err := settingsfile.Read(s.CAFile, settingsfile.Credentials)
		if err != nil {
			return nil, fmt.Errorf("WAYBILL_KAFKA_CA_FILE: %w", err)
		}
		config.RootCAs = x509.NewCertPool()
		if !config.RootCAs.AppendCertsFromPEM(authorities) {
			return nil, fmt.Errorf("WAYBILL_KAFKA_CA_FILE: %s contains no PEM certificate", s.CAFile)
		}
	}
	if (s.CertFile == "") != (s.KeyFile == "") {
		return nil, errors.New("WAYBILL_KAFKA_CERT_FILE and WAYBILL_KAFKA_KEY_FILE must be set together")
	}
	if s.CertFile != "" {
		if _, err := s.certificate(nil); err != nil {
			return nil, err
		}
		config.GetClientCertificate = s.certificate
	}
	return config, nil
}

// certificate reads the client certificate, so that a renewed one needs no restart.
func (s Settings) certificate(*tls.CertificateRequestInfo) (*tls.Certificate, error) {
	chain, chainErr := settingsfile.Read(s.CertFile, settingsfile.Credentials)
	key, keyErr := settingsfile.Read(s.KeyFile, settingsfile.Credentials)
	pair, err := tls.X509KeyPair(chain, key)
	if err := cmp.Or(chainErr, keyErr, err); err != nil {
		return nil, fmt.Errorf("loading WAYBILL_KAFKA_CERT_FILE and WAYBILL_KAFKA_KEY_FILE: %w", err)
	}
	return &pair, nil
}

// mechanism returns nil if SASL is off.
func (s Settings) mechanism(password string) (mechanism sasl.Mechanism, err error) {
	switch strings.ToLower(s.SASL) {
	case "":
		if s.Username != "" || password != "" {
			return nil, errors.New("a Kafka user or password is set, but WAYBILL_KAFKA_SASL is not: set it to plain, scram-sha-256 or scram-sha-512")
		}
		return nil, nil
	case "plain":
		mechanism = plain.Auth{User: s.Username, Pass: password}.AsMechanism()
	case "scram-sha-256":
		mechanism = scram.Auth{User: s.Username, Pass: password}.AsSha256Mechanism()
	case "scram-sha-512":
		mechanism = scram.Auth{User: s.Username, Pass: password}.AsSha512Mechanism()
	default:
		return nil, fmt.Errorf("WAYBILL_KAFKA_SASL: %q is not plain, scram-sha-256 or scram-sha-512", s.SASL)
	}
	if s.Username == "" || password == "" {
		return nil, errors.New("WAYBILL_KAFKA_SASL requires WAYBILL_KAFKA_USERNAME and " + PasswordVariable)
	}
	return mechanism, nil
}
