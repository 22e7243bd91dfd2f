//go:build helm

package helm

import (
	"crypto/rand"
	"crypto/rsa"
	"crypto/x509"
	"encoding/pem"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"waybill/test/seaweed"
)

// TestKubernetesAcceptsTheChart applies the chart under the restricted pod security level. The cluster
// has no node, so no pod is scheduled.
func TestKubernetesAcceptsTheChart(t *testing.T) {
	t.Parallel()
	kubectl := startAPIServer(t)
	apply := func(manifests string) error {
		_, err := run(t, manifests, nil, slices.Concat(kubectl, []string{"apply", "-n", "shipping", "--warnings-as-errors", "-f", "-"})...)
		return err
	}
	require.NoError(t, apply(`
apiVersion: v1
kind: Namespace
metadata:
  name: shipping
  labels: {pod-security.kubernetes.io/enforce: restricted, pod-security.kubernetes.io/warn: restricted}`))
	require.NoError(t, apply(render(t, values("carrier")...)))
	// Helm deletes the hook's Job before an upgrade, because a Job's pod cannot be changed.
	must(t, nil, slices.Concat(kubectl, []string{"delete", "job", "waybill-migrate", "-n", "shipping"})...)
	manifests := render(t, append(values("carrier"), everyOption)...)
	require.NoError(t, apply(manifests))
	require.ErrorContains(t, apply(strings.ReplaceAll(manifests, "Escalation: false", "Escalation: true")), "violate PodSecurity")
}

// startAPIServer returns the kubectl command for a new server on loopback.
func startAPIServer(t *testing.T) []string {
	t.Helper()
	dir, ports, token := t.TempDir(), seaweed.FreePorts(t, 3), rand.Text()
	key, err := rsa.GenerateKey(rand.Reader, 2048)
	require.NoError(t, err)
	require.NoError(t, os.WriteFile(dir+"/key", pem.EncodeToMemory(&pem.Block{Type: "RSA PRIVATE KEY", Bytes: x509.MarshalPKCS1PrivateKey(key)}), 0o600))
	require.NoError(t, os.WriteFile(dir+"/tokens", []byte(token+",admin,admin,system:masters\n"), 0o600))
	etcd, server := "http://127.0.0.1:"+ports[0], "https://127.0.0.1:"+ports[2]
	background(t, nil, "etcd", "--data-dir="+dir+"/etcd", "--listen-client-urls="+etcd, "--advertise-client-urls="+etcd,
		"--listen-peer-urls=http://127.0.0.1:"+ports[1])
	background(t, nil, "kube-apiserver", "--etcd-servers="+etcd, "--cert-dir="+dir, "--secure-port="+ports[2],
		"--bind-address=127.0.0.1", "--advertise-address=127.0.0.1", "--endpoint-reconciler-type=none",
		"--token-auth-file="+dir+"/tokens", "--service-account-issuer="+server,
		"--service-account-key-file="+dir+"/key", "--service-account-signing-key-file="+dir+"/key")
	kubectl := []string{
		"kubectl", "--kubeconfig=" + os.DevNull, "--cache-dir=" + dir + "/cache", "--server=" + server, "--token=" + token,
		"--certificate-authority=" + dir + "/apiserver.crt",
	}
	require.Eventually(t, func() bool {
		_, err := run(t, "", nil, slices.Concat(kubectl, []string{"get", "--raw=/readyz"})...)
		return err == nil
	}, 2*time.Minute, time.Second)
	return kubectl
}
