// Package egress configures the proxy and the certificate authorities for calls to a carrier.
package egress

import (
	"cmp"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"net/http"
	"net/url"

	"waybill/internal/settingsfile"
)

// Settings are the network settings of one account. The zero value uses the system's defaults.
type Settings struct {
	// CAFile is a PEM file of authorities to trust in addition to the system's.
	CAFile string `yaml:"ca_file"`

	// ProxyEnv names the variable that holds the proxy's URL, which may contain a password.
	ProxyEnv string `yaml:"proxy_env"`
}

// Transport returns a new transport with the settings applied.
func (s Settings) Transport(getenv func(string) string) (*http.Transport, error) {
	transport := http.DefaultTransport.(*http.Transport).Clone()
	if s.CAFile != "" {
		roots, err := loadRoots(s.CAFile)
		if err != nil {
			return nil, fmt.Errorf("ca_file: %w", err)
		}
		transport.TLSClientConfig = &tls.Config{RootCAs: roots, MinVersion: tls.VersionTLS12}
	}
	if s.ProxyEnv == "" {
		return transport, nil
	}
	proxy, err := url.Parse(getenv(s.ProxyEnv))
	if err != nil || proxy.Hostname() == "" || proxy.Scheme != "http" && proxy.Scheme != "https" {
		return nil, errors.New("proxy_env: must name a variable that holds a URL such as http://proxy.example.com:3128")
	}
	transport.Proxy = func(r *http.Request) (*url.URL, error) {
		// Outside a tunnel, a proxy could repeat a purchase, and its errors would look like the carrier's.
		if r.URL.Scheme != "https" {
			return nil, errors.New("proxy_env requires an https:// URL")
		}
		return proxy, nil
	}
	return transport, nil
}

func loadRoots(path string) (*x509.CertPool, error) {
	content, readErr := settingsfile.Read(path, settingsfile.Credentials)
	roots, err := x509.SystemCertPool()
	if err := cmp.Or(readErr, err); err != nil {
		return nil, err
	}
	if !roots.AppendCertsFromPEM(content) {
		return nil, fmt.Errorf("%s contains no PEM certificate", path)
	}
	return roots, nil
}
