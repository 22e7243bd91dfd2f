package carrierhttp

import (
	"crypto/tls"
	"errors"
	"net"
	"net/http"
)

// SetNetwork adopts the proxy and TLS settings of a transport, which may be nil. Call it before the
// first request.
func (c *Client) SetNetwork(from *http.Transport) {
	if from == nil {
		return
	}
	transport := c.http.Transport.(*http.Transport)
	transport.Proxy = from.Proxy
	if config := from.TLSClientConfig.Clone(); config != nil {
		config.NextProtos = nil // HTTP/1.1 only; see New.
		transport.TLSClientConfig = config
	}
}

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
