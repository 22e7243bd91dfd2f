package api

import (
	"crypto/tls"
	"crypto/x509"
	"io"
	"regexp"
	"testing"

	"github.com/stretchr/testify/require"
	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials"
	"google.golang.org/grpc/credentials/insecure"
	healthv1 "google.golang.org/grpc/health/grpc_health_v1"

	"waybill/internal/command"
	"waybill/test/testdb"
	"waybill/test/testfile"
)

func TestGRPCUsesTheAPIsCertificate(t *testing.T) {
	t.Parallel()
	files, roots := certificateFiles(t), x509.NewCertPool()
	roots.AddCert(testfile.Certificate(t, files.CertFile, files.KeyFile).Leaf)
	env := map[string]string{
		"DATABASE_URL": testdb.URL(t), "WAYBILL_CARRIERS": carriersFile(t), "WAYBILL_TLS_CERT_FILE": files.CertFile, "WAYBILL_TLS_KEY_FILE": files.KeyFile,
		"WAYBILL_API_ADDR": "127.0.0.1:0", "WAYBILL_ADMIN_ADDR": "127.0.0.1:0", "WAYBILL_GRPC_ADDR": "8081",
	}
	code, _, said := execute(t.Context(), env, "serve")
	require.NotEqual(t, command.OK, code)
	require.Contains(t, said, `WAYBILL_GRPC_ADDR: "8081" is not HOST:PORT`)

	env["WAYBILL_GRPC_ADDR"] = "127.0.0.1:0"
	var stderr terminal
	exited := make(chan int, 1)
	go func() {
		exited <- Run(t.Context(), []string{"serve"}, func(name string) string { return env[name] }, io.Discard, &stderr)
	}()
	t.Cleanup(func() { require.Equal(t, command.OK, <-exited, stderr.String()) })
	listening(t, &stderr)
	addr := regexp.MustCompile(`"grpc_addr":"([^"]+)"`).FindStringSubmatch(stderr.String())[1]
	check := func(security credentials.TransportCredentials) error {
		conn, err := grpc.NewClient("passthrough:///"+addr, grpc.WithTransportCredentials(security))
		require.NoError(t, err)
		defer func() { require.NoError(t, conn.Close()) }()
		_, err = healthv1.NewHealthClient(conn).Check(t.Context(), &healthv1.HealthCheckRequest{})
		return err
	}
	require.NoError(t, check(credentials.NewTLS(&tls.Config{RootCAs: roots})))
	require.Error(t, check(insecure.NewCredentials()))
}
