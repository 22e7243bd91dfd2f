package carrierkind

import (
	"net"
	"slices"
	"strings"
)

// Sandbox describes a vendor's test environment.
type Sandbox struct {
	// Hosts are the known hosts of the sandbox. Every other host in Domain is a production host.
	Hosts  []string
	Domain string

	// KeyPrefix starts every test key, if the vendor marks its keys.
	KeyPrefix string

	// Stateless is true if the sandbox cannot be relied on to remember a label or to price it as quoted.
	Stateless bool

	// RequestsPerMinute is the default request limit. It is set if the sandbox refuses bursts without saying how long to wait.
	RequestsPerMinute float64
}

// IsSandbox reports whether an account of the named kind is in a test environment. declared is the account's sandbox
// setting. A known host or a marked key overrides it, so that a real label is never treated as a test label.
func IsSandbox(kind, host, secret string, declared bool) bool {
	s := kinds[kind].Sandbox
	host = strings.TrimSuffix(strings.ToLower(host), ".")
	switch {
	case slices.Contains(s.Hosts, host), s.KeyPrefix != "" && strings.HasPrefix(secret, s.KeyPrefix):
		return true
	case strings.HasSuffix("."+host, "."+s.Domain):
		return false
	case s.KeyPrefix != "": // Without the prefix it is a production key, except at the simulator, which accepts any key.
		return declared && IsLocal(host)
	}
	return declared
}

// IsLocal reports whether a host is this machine.
func IsLocal(host string) bool { return host == "localhost" || net.ParseIP(host).IsLoopback() }
