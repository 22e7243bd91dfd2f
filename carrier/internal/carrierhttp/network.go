package carrierhttp

import (
	"crypto/tls"
	"errors"
	"net"
	"net/http"
)

// copyNetwork copies the proxy and TLS settings of from, which may be nil.
func copyNetwork(transport, from *http.Transport) {
	if from == nil {
		return
	}
	transport.Proxy = from.Proxy
	if config := from.TLSClientConfig.Clone(); config != nil {
		config.NextProtos = nil // HTTP/1.1 only; see New.
		transport.TLSClientConfig = config
	}
}

// transportError says why a request got no response. It never quotes the server.
type transportError string

func (e transportError) Error() string { return string(e) }

// networkFault describes a certificate or connection error. It returns "" for other errors, whose text
// may quote a response.
func networkFault(err error) string {
	if untrusted, ok := errors.AsType[*tls.CertificateVerificationError](err); ok {
		return untrusted.Error()
	}
	if op, ok := errors.AsType[*net.OpError](err); ok {
		return op.Error()
	}
	return ""
}
