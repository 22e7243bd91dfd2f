// Package seaweed starts a SeaweedFS S3 server on loopback for integration tests.
// `make seaweed` installs the server.
package seaweed

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/minio/minio-go/v7"
	"github.com/minio/minio-go/v7/pkg/credentials"
	"github.com/stretchr/testify/require"

	"waybill/internal/daemon"
	"waybill/internal/loop"
)

// The credentials, region and bucket of every server.
const (
	AccessKey = "test-access"
	SecretKey = "test-secret"
	Region    = "us-east-1"
	Bucket    = "waybill"
)

// Server is a running S3 server with one empty bucket.
type Server struct {
	// Endpoint is host:port. URL is the same address with the http scheme.
	Endpoint, URL string
	Client        *minio.Client

	// Stop kills the server. It also runs when the test ends.
	Stop func()
}

// Start starts a server and waits until it accepts objects.
func Start(tb testing.TB) *Server {
	tb.Helper()
	s, err := Launch(tb.Context(), tb.TempDir())
	require.NoError(tb, err)
	tb.Cleanup(s.Stop)
	return s
}

// Launch is Start outside a test. The server keeps its data in dir, and the caller must stop it.
func Launch(ctx context.Context, dir string) (*Server, error) {
	config := filepath.Join(dir, "s3.json")
	err := os.WriteFile(config, fmt.Appendf(nil, `{"identities": [{"name": "test",
		"credentials": [{"accessKey": %q, "secretKey": %q}], "actions": ["Admin", "Read", "Write", "List"]}]}`,
		AccessKey, SecretKey), 0o600)
	ports, portsErr := freePorts(ctx, 8)
	if err := errors.Join(err, portsErr); err != nil {
		return nil, err
	}
	args := []string{
		"-logtostderr", "server", "-dir=" + dir, "-ip=127.0.0.1", "-ip.bind=127.0.0.1", "-master.telemetry=false",
		"-master.peers=none", "-master.volumeSizeLimitMB=64", "-volume.max=64", "-volume.minFreeSpace=0",
		"-s3", "-s3.config=" + config, "-s3.port.iceberg=0",
	}
	for i, part := range []string{"s3", "master", "volume", "filer"} {
		args = append(args, "-"+part+".port="+ports[2*i], "-"+part+".port.grpc="+ports[2*i+1])
	}
	cmd := exec.CommandContext(context.WithoutCancel(ctx), "weed", args...) //nolint:gosec // G204: the installed server.
	var log strings.Builder
	cmd.Dir, cmd.Stderr = dir, &log
	if err := cmd.Start(); err != nil {
		return nil, fmt.Errorf("starting SeaweedFS, which `make seaweed` installs and make puts on the PATH: %w", err)
	}

	s := &Server{Endpoint: "127.0.0.1:" + ports[0], URL: "http://127.0.0.1:" + ports[0]}
	s.Stop = sync.OnceFunc(func() {
		_ = cmd.Process.Kill()
		_ = cmd.Wait()
	})
	if err := s.connect(ctx); err != nil {
		s.Stop()
		return nil, fmt.Errorf("%w: %s", err, log.String()[max(0, log.Len()-4096):])
	}
	return s, nil
}

func (s *Server) connect(ctx context.Context) (err error) {
	s.Client, err = minio.New(s.Endpoint, &minio.Options{
		Creds: credentials.NewStaticV4(AccessKey, SecretKey, ""), Region: Region, MaxRetries: 1,
	})
	if err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(ctx, 2*time.Minute)
	defer cancel()
	return loop.Backoff{Initial: 200 * time.Millisecond, Max: 200 * time.Millisecond}.Retry(ctx, func() error {
		_ = s.Client.MakeBucket(ctx, Bucket, minio.MakeBucketOptions{}) // It exists on a retry.
		// A new server can stall its second write for more than ten seconds.
		for range 2 {
			if _, err := s.Client.PutObject(ctx, Bucket, "ready", strings.NewReader("x"), 1, minio.PutObjectOptions{}); err != nil {
				return err
			}
			if err := s.Client.RemoveObject(ctx, Bucket, "ready", minio.RemoveObjectOptions{}); err != nil {
				return err
			}
		}
		return nil
	})
}

// FreePorts returns n distinct loopback ports that are not in use.
func FreePorts(tb testing.TB, n int) []string {
	tb.Helper()
	ports, err := freePorts(tb.Context(), n)
	require.NoError(tb, err)
	return ports
}

func freePorts(ctx context.Context, n int) ([]string, error) {
	ports := make([]string, n)
	for i := range ports {
		port, err := daemon.FreePort(ctx)
		if err != nil {
			return nil, err
		}
		ports[i] = strconv.Itoa(port)
	}
	return ports, nil
}
