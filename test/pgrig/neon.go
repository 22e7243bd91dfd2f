package pgrig

import (
	"context"
	"crypto/tls"
	"encoding/binary"
	"errors"
	"io"
	"net"
	"net/url"
	"slices"
	"testing"

	"github.com/jackc/pgx/v5/pgproto3"
	"github.com/stretchr/testify/require"
)

const (
	neonEndpoint = "endpoint=ep-test-123456"

	// pidMask turns a backend's process id into the one that the client is told, and back.
	pidMask = 0x40000000
)

// NeonProxy runs a stand-in for Neon's proxy, and returns a database's URL through it, in the form that Neon gives.
// Like that proxy, it requires TLS, takes the endpoint from the options parameter, and announces a process id of
// its own. Each client keeps its session. The proxy uses the server's certificate, so that channel binding works.
func (s Secured) NeonProxy(t testing.TB, databaseURL string) string {
	t.Helper()
	u, err := url.Parse(databaseURL)
	require.NoError(t, err)
	u.Scheme = "postgresql"
	u.Host = serve(t, func(ctx context.Context, client net.Conn) { _ = s.proxy(ctx, client) }) // The client sees a closed connection.
	u.RawQuery = "sslmode=require&channel_binding=require&options=" + url.QueryEscape(neonEndpoint)
	return u.String()
}

func (s Secured) proxy(ctx context.Context, plain net.Conn) error {
	// The client's SSLRequest and the server's one-byte reply are passed on unchanged.
	raw, err := new(net.Dialer).DialContext(ctx, "tcp", addressOf(s.Cluster))
	if err != nil {
		return err
	}
	defer func() { _ = raw.Close() }()
	if _, err := io.CopyN(raw, plain, 8); err != nil {
		return err
	}
	if _, err := io.CopyN(plain, raw, 1); err != nil {
		return err
	}
	client := tls.Server(plain, &tls.Config{Certificates: []tls.Certificate{s.certificate}})
	server := tls.Client(raw, &tls.Config{InsecureSkipVerify: true}) //nolint:gosec // G402: the test's own server.
	first, err := pgproto3.NewBackend(client, client).ReceiveStartupMessage()
	if err != nil {
		return err
	}
	switch m := first.(type) {
	case *pgproto3.CancelRequest:
		m.ProcessID ^= pidMask
	case *pgproto3.StartupMessage:
		if m.Parameters["options"] != neonEndpoint {
			return errors.New("the endpoint ID is not specified")
		}
		delete(m.Parameters, "options")
	}
	encoded, err := first.Encode(nil)
	if err == nil {
		_, err = server.Write(encoded)
	}
	if err == nil {
		relay(client, &pidRewriter{Conn: server})
	}
	return err
}

// pidRewriter changes the process id in a server's BackendKeyData message.
type pidRewriter struct {
	net.Conn

	pending []byte
	done    bool
}

func (r *pidRewriter) Read(b []byte) (int, error) {
	if len(r.pending) == 0 {
		if r.done {
			return r.Conn.Read(b)
		}
		header := make([]byte, 5)
		if _, err := io.ReadFull(r.Conn, header); err != nil {
			return 0, err
		}
		body := make([]byte, binary.BigEndian.Uint32(header[1:])-4)
		if _, err := io.ReadFull(r.Conn, body); err != nil {
			return 0, err
		}
		if r.done = header[0] == 'K'; r.done {
			binary.BigEndian.PutUint32(body, binary.BigEndian.Uint32(body)^pidMask)
		}
		r.pending = slices.Concat(header, body)
	}
	n := copy(b, r.pending)
	r.pending = r.pending[n:]
	return n, nil
}
