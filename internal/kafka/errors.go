package kafka

import (
	"context"
	"crypto/tls"
	"errors"
	"net"
	"os"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
)

// Rejected reports whether the broker refused a record for its own size or content. Other records may succeed.
func Rejected(err error) bool {
	return errors.Is(err, kerr.MessageTooLarge) || errors.Is(err, kerr.RecordListTooLarge) ||
		errors.Is(err, kerr.InvalidRecord) || errors.Is(err, kerr.InvalidTimestamp) || errors.Is(err, kerr.CorruptMessage)
}

// Refused reports whether the error is a broker's response, as opposed to a failed connection.
func Refused(err error) bool {
	_, ok := errors.AsType[*kerr.Error](err)
	return ok
}

// TimedOut reports whether the brokers did not respond in time.
func TimedOut(err error) bool {
	return errors.Is(err, context.DeadlineExceeded) || errors.Is(err, os.ErrDeadlineExceeded)
}

// Reason describes an error without addresses or user names, so that it can be stored and logged.
func Reason(err error) string {
	if response, ok := errors.AsType[*kerr.Error](err); ok {
		return response.Message
	}
	if _, ok := errors.AsType[*tls.CertificateVerificationError](err); ok {
		return "the broker's certificate is not trusted"
	}
	if _, ok := errors.AsType[*net.DNSError](err); ok {
		return "a broker's name does not resolve"
	}
	switch {
	case errors.Is(err, errPlaintextPassword):
		return errPlaintextPassword.Error()
	case errors.Is(err, kgo.ErrClientClosed):
		return "the worker stopped"
	case TimedOut(err):
		return "no response from the brokers"
	default:
		return "the connection failed or was closed"
	}
}
