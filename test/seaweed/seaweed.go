// Package seaweed starts a SeaweedFS S3 server on loopback for integration tests.
// `make seaweed` installs the server.
package seaweed

import (
	"context"
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/minio/minio-go/v7"
	"github.com/minio/minio-go/v7/pkg/credentials"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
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
	dir := tb.TempDir()
	config := filepath.Join(dir, "s3.json")
	require.NoError(tb, os.WriteFile(config, fmt.Appendf(nil, `{"identities": [{"name": "test",
		"credentials": [{"accessKey": %q, "secretKey": %q}], "actions": ["Admin", "Read", "Write", "List"]}]}`,
		AccessKey, SecretKey), 0o600))
	args := []string{
		"-logtostderr", "server", "-dir=" + dir, "-ip=127.0.0.1", "-ip.bind=127.0.0.1", "-master.telemetry=false",
		"-master.peers=none", "-master.volumeSizeLimitMB=64", "-volume.max=64", "-volume.minFreeSpace=0",
		"-s3", "-s3.config=" + config, "-s3.port.iceberg=0",
	}
	ports := FreePorts(tb, 8)
	for i, part := range []string{"s3", "master", "volume", "filer"} {
		args = append(args, "-"+part+".port="+ports[2*i], "-"+part+".port.grpc="+ports[2*i+1])
	}
	cmd := exec.CommandContext(context.WithoutCancel(tb.Context()), binary(tb), args...) //nolint:gosec // G204: the installed server.
	var log strings.Builder
	cmd.Dir, cmd.Stderr = dir, &log
	require.NoError(tb, cmd.Start())

	s := &Server{Endpoint: "127.0.0.1:" + ports[0], URL: "http://127.0.0.1:" + ports[0]}
	s.Stop = sync.OnceFunc(func() {
		_ = cmd.Process.Kill()
		_ = cmd.Wait()
		if tb.Failed() {
			tb.Log(log.String()[max(0, log.Len()-4096):])
		}
	})
	tb.Cleanup(s.Stop)
	s.connect(tb)
	return s
}

func (s *Server) connect(tb testing.TB) {
	tb.Helper()
	var err error
	s.Client, err = minio.New(s.Endpoint, &minio.Options{
		Creds: credentials.NewStaticV4(AccessKey, SecretKey, ""), Region: Region, MaxRetries: 1,
	})
	require.NoError(tb, err)
	ctx := tb.Context()
	require.EventuallyWithT(tb, func(c *assert.CollectT) {
		_ = s.Client.MakeBucket(ctx, Bucket, minio.MakeBucketOptions{}) // It exists on a retry.
		_, err := s.Client.PutObject(ctx, Bucket, "ready", strings.NewReader("x"), 1, minio.PutObjectOptions{})
		require.NoError(c, err)
	}, 2*time.Minute, 200*time.Millisecond)
	require.NoError(tb, s.Client.RemoveObject(ctx, Bucket, "ready", minio.RemoveObjectOptions{}))
}

// FreePorts returns n distinct loopback ports that are not in use.
func FreePorts(tb testing.TB, n int) []string {
	tb.Helper()
	ports, listeners := make([]string, n), make([]net.Listener, n)
	for i := range n {
		var err error
		listeners[i], err = new(net.ListenConfig).Listen(tb.Context(), "tcp", "127.0.0.1:0")
		require.NoError(tb, err)
		_, ports[i], _ = net.SplitHostPort(listeners[i].Addr().String())
	}
	for _, l := range listeners {
		require.NoError(tb, l.Close())
	}
	return ports
}

func binary(tb testing.TB) string {
	tb.Helper()
	path, err := exec.LookPath("weed")
	if err != nil {
		path, err = exec.LookPath(filepath.Join(os.Getenv("HOME"), ".cache/waybill/seaweedfs/bin/weed"))
	}
	require.NoError(tb, err, "SeaweedFS is not installed: run `make seaweed`")
	return path
}
