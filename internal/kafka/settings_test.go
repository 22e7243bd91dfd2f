package kafka

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"path/filepath"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kfake"

	"waybill/test/kafkarig"
	"waybill/test/testfile"
)

// selfSigned writes a certificate for 127.0.0.1 and its key.
func selfSigned(t *testing.T) (certFile, keyFile string, pair tls.Certificate) {
	t.Helper()
	certFile, keyFile = filepath.Join(t.TempDir(), "tls.crt"), filepath.Join(t.TempDir(), "tls.key")
	return certFile, keyFile, testfile.Certificate(t, certFile, keyFile)
}

func requirePublishes(t *testing.T, client *Client, fake kafkarig.Fake) {
	t.Helper()
	producer := client.Producer(fake.Name)
	defer producer.Close()
	require.NoError(t, client.CheckTopic(t.Context(), fake.Name))
	require.Equal(t, []error{nil}, producer.Publish(numbered(1)))
	require.Equal(t, 1, fake.Stored())
}

func pingError(t *testing.T, s Settings, password string) error {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	err := open(t, s, password).Ping(ctx)
	require.Error(t, err)
	require.False(t, TimedOut(err))
	require.NotContains(t, Reason(err), "127.0.0.1")
	return err
}

func TestKafkaTLS(t *testing.T) {
	t.Parallel()
	authority, _, server := selfSigned(t)
	certFile, keyFile, client := selfSigned(t)
	clients := x509.NewCertPool()
	clients.AddCert(client.Leaf)
	fake := kafkarig.NewFake(t, kfake.TLS(&tls.Config{
		MinVersion: tls.VersionTLS12, Certificates: []tls.Certificate{server}, ClientCAs: clients, ClientAuth: tls.RequireAndVerifyClientCert,
	}))
	requirePublishes(t, open(t, Settings{Brokers: fake.Brokers, CAFile: authority, CertFile: certFile, KeyFile: keyFile}, ""), fake)

	untrusted := pingError(t, Settings{Brokers: fake.Brokers, CertFile: certFile, KeyFile: keyFile}, "")
	require.Equal(t, "the broker's certificate is not trusted", Reason(untrusted))
	_ = pingError(t, Settings{Brokers: fake.Brokers, CAFile: authority}, "")
	_ = pingError(t, Settings{Brokers: fake.Brokers}, "")
}

func TestKafkaSASL(t *testing.T) {
	t.Parallel()
	for _, mechanism := range []string{"PLAIN", "SCRAM-SHA-256", "SCRAM-SHA-512"} {
		t.Run(mechanism, func(t *testing.T) {
			t.Parallel()
			fake := kafkarig.NewFake(t, kfake.EnableSASL(), kfake.Superuser(mechanism, "waybill", "s3cret"))
			s := Settings{Brokers: fake.Brokers, SASL: mechanism, Username: "waybill"}
			requirePublishes(t, open(t, s, "s3cret"), fake)
			require.NotContains(t, pingError(t, s, "wr0ng").Error(), "wr0ng")
		})
	}
}

func TestKafkaSettings(t *testing.T) {
	t.Parallel()
	client, err := Settings{}.Open(func(string) string { return "" })
	require.NoError(t, err)
	require.Nil(t, client, "Kafka is off without brokers")

	// None of these is opened, so nothing is dialled.
	local, remote := []string{"127.0.0.1:1"}, []string{"127.0.0.1:1", "kafka.invalid:9092"}
	_, keyFile, _ := selfSigned(t)
	for _, c := range []struct {
		settings       Settings
		password, says string
	}{
		{Settings{Brokers: []string{"kafka"}}, "", "broker 1 is not a HOST:PORT"},
		{Settings{Brokers: []string{"a:1", "a:99999"}}, "", "broker 2 is not a HOST:PORT"},
		{Settings{Brokers: []string{"s3cret@a:1"}}, "", "broker 1 is not a HOST:PORT"},
		{Settings{Brokers: local, CAFile: keyFile}, "", "contains no PEM certificate"},
		{Settings{Brokers: local, CAFile: keyFile + ".missing"}, "", "WAYBILL_KAFKA_CA_FILE"},
		{Settings{Brokers: local, KeyFile: keyFile}, "", "must be set together"},
		{Settings{Brokers: local, CertFile: keyFile, KeyFile: keyFile}, "", "loading WAYBILL_KAFKA_CERT_FILE"},
		{Settings{Brokers: local, SASL: "gssapi"}, "", `"gssapi" is not plain`},
		{Settings{Brokers: local, SASL: "plain", Username: "u"}, "", "requires WAYBILL_KAFKA_USERNAME and WAYBILL_KAFKA_PASSWORD"},
		{Settings{Brokers: local}, "s3cret", "WAYBILL_KAFKA_SASL is not"},
		{Settings{Brokers: remote, SASL: "plain", Username: "u"}, "s3cret", "would send the password unencrypted"},
	} {
		_, err := c.settings.options(func(string) string { return c.password })
		require.ErrorContains(t, err, c.says)
		require.NotContains(t, err.Error(), "s3cret")
	}
	_, err = Settings{Brokers: remote, TLS: true, SASL: "plain", Username: "u"}.options(func(string) string { return "s3cret" })
	require.NoError(t, err)
	require.ErrorIs(t, requireLoopback(t.Context(), "tcp", "192.0.2.1:9092", nil), errPlaintextPassword, "an advertised broker")
}
