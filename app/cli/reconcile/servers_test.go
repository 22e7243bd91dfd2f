//go:build integration

package reconcile

import (
	"fmt"
	"net"
	"os"
	"os/exec"
	"os/user"
	"path/filepath"
	"testing"
	"time"

	"github.com/minio/minio-go/v7"
	"github.com/stretchr/testify/require"

	"waybill/test/seaweed"
)

// startSSH starts OpenSSH with two host keys. It returns the port and the folder with the keys.
func startSSH(t *testing.T) (port, dir string) {
	t.Helper()
	port, dir = seaweed.FreePorts(t, 1)[0], t.TempDir()
	for name, kind := range map[string]string{"host": "ed25519", "unlisted": "ecdsa", "client": "ed25519"} {
		key := filepath.Join(dir, name)
		require.NoError(t, exec.CommandContext(t.Context(), "ssh-keygen", "-q", "-N", "", "-t", kind, "-f", key).Run())
		public, err := os.ReadFile(key + ".pub")
		require.NoError(t, err)
		require.NoError(t, os.WriteFile(key+".known", fmt.Appendf(nil, "[127.0.0.1]:%s %s", port, public), 0o600))
	}
	config := filepath.Join(dir, "sshd_config")
	require.NoError(t, os.WriteFile(config, fmt.Appendf(nil, `ListenAddress 127.0.0.1:%s
HostKey %[2]s/unlisted
HostKey %[2]s/host
AuthorizedKeysFile %[2]s/client.pub
AuthenticationMethods publickey
StrictModes no
PidFile none
DisableForwarding yes
Subsystem sftp internal-sftp
ForceCommand internal-sftp -R
`, port, dir), 0o600))
	server := exec.CommandContext(t.Context(), "/usr/sbin/sshd", "-D", "-e", "-f", config)
	server.Stderr = t.Output()
	require.NoError(t, server.Start())
	t.Cleanup(func() { _ = server.Wait() })
	require.Eventually(t, func() bool {
		conn, err := new(net.Dialer).DialContext(t.Context(), "tcp", "127.0.0.1:"+port)
		return err == nil && conn.Close() == nil
	}, time.Minute, 50*time.Millisecond)
	return port, dir
}

func TestIntegrationSFTPAndS3(t *testing.T) {
	t.Parallel()
	b, s3, remote := withSampleLabels(t), seaweed.Start(t), t.TempDir()
	port, keys := startSSH(t)
	me, err := user.Current()
	require.NoError(t, err)
	b.env["AWS_ACCESS_KEY_ID"], b.env["AWS_SECRET_ACCESS_KEY"] = seaweed.AccessKey, seaweed.SecretKey
	require.NoError(t, os.WriteFile(filepath.Join(remote, "März.zip"), []byte(sample(t, "fedex-download.zip")), 0o600))
	upload := func(name string) {
		_, err := s3.Client.FPutObject(t.Context(), seaweed.Bucket, "in/2015/usps export.csv", "testdata/"+name, minio.PutObjectOptions{})
		require.NoError(t, err)
	}
	night := func(day int, trusted string, status, fromSFTP, fromS3 int) string {
		t.Helper()
		got := b.nightly(b.nightlyConfig(fmt.Sprintf(`
- sftp: {host: 127.0.0.1, port: %s, user: %s, path: %s, key_file: %[4]s/client, known_hosts: %[4]s/%s.known}
- s3: {endpoint: %q, bucket: %s, prefix: in/}
skip: [acme, ups, dhl, easypost, shipengine]`, port, me.Username, remote, keys, trusted, s3.URL, seaweed.Bucket)), day)
		sources := b.summary(day).Sources
		require.Equal(t, []int{status, fromSFTP, fromS3}, []int{got.status, sources[1].NewFiles, sources[2].NewFiles}, got)
		return got.stdout
	}
	upload("usps-morning.csv")
	require.Contains(t, night(20, "client", exitInput, 0, 1), "host key")
	upload("usps-good.csv")
	night(21, "host", exitClean, 1, 1)
	night(22, "host", exitClean, 0, 0)
	b.env["AWS_SECRET_ACCESS_KEY"] = "mistyped"
	night(23, "host", exitInput, 0, 0)
	require.Equal(t, "67.05", b.table("2015-03-23/fedex/invoices.csv")[0]["matched"])
	require.Equal(t, "14.46", b.table("2015-03-23/usps/invoices.csv")[0]["matched"])
}
