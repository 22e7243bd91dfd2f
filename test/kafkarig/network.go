package kafkarig

import (
	"encoding/binary"
	"io"
	"net"
	"sync/atomic"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// Network injects faults between a fake cluster and its clients.
type Network struct {
	// Down closes every connection that sends a request.
	Down atomic.Bool

	// Hung discards every request and keeps the connections open.
	Hung atomic.Bool

	// DropAcks is the number of responses to produce requests that are still to be lost. The broker appends
	// the records, and the connection closes instead of carrying the response. It does not work with TLS.
	DropAcks atomic.Int64
}

type listener struct {
	net.Listener
	network *Network
}

func (l listener) Accept() (net.Conn, error) {
	accepted, err := l.Listener.Accept()
	if err != nil {
		return nil, err
	}
	return &conn{Conn: accepted, network: l.network}, nil
}

// conn is the broker's end of a connection.
type conn struct {
	net.Conn
	network *Network

	header   []byte // of the current request: its size and its API key
	left     int    // bytes of the current request after the header
	produces atomic.Bool
}

func (c *conn) Read(p []byte) (int, error) {
	n, err := c.Conn.Read(p)
	switch {
	case c.network.Hung.Load():
		_, _ = io.Copy(io.Discard, c.Conn)
		return 0, io.EOF
	case c.network.Down.Load():
		_ = c.Close()
		return 0, io.EOF
	}
	c.scan(p[:n])
	return n, err
}

// scan notes whether the latest request is a produce request.
func (c *conn) scan(data []byte) {
	for _, b := range data {
		if c.left > 0 {
			c.left--
		} else if c.header = append(c.header, b); len(c.header) == 6 {
			c.produces.Store(kmsg.Key(binary.BigEndian.Uint16(c.header[4:])) == kmsg.Produce) //nolint:gosec // G115: a key is an int16.
			c.left, c.header = int(binary.BigEndian.Uint32(c.header))-2, nil
		}
	}
}

func (c *conn) Write(p []byte) (int, error) {
	for n := c.network.DropAcks.Load(); n > 0 && c.produces.Load(); n = c.network.DropAcks.Load() {
		if c.network.DropAcks.CompareAndSwap(n, n-1) {
			_ = c.Close()
			return 0, net.ErrClosed
		}
	}
	return c.Conn.Write(p)
}
