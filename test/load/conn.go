package load

import (
	"bufio"
	"bytes"
	"errors"
	"fmt"
	"net"
	"strconv"
	"time"
)

// conn is one connection and what was sent by it.
type conn struct {
	net.Conn

	arrived *arrivals
	reader  *bufio.Reader // of arrived
	request request
	shots   []Shot
	used    time.Time // when it was opened, or its last answer came
	work    chan Shot // of an open loop: what to send next
}

func (l *Load) dial() (*conn, error) {
	c := &conn{request: request{service: l.Service}}
	return c, c.connect(l.addr)
}

func (c *conn) connect(addr string) error {
	dialed, err := net.DialTimeout("tcp", addr, shotTimeout) //nolint:noctx // It has a limit.
	if err != nil {
		return fmt.Errorf("reaching the API: %w", err)
	}
	c.Conn = dialed
	if c.arrived, err = stampArrivals(dialed); err != nil {
		return fmt.Errorf("having arrivals stamped: %w", err)
	}
	c.reader = bufio.NewReader(c.arrived)
	c.used = time.Now()
	return nil
}

// exchange sends one order and reads the whole answer; the status is 0 if there was none.
func (c *conn) exchange(key string, order int64, wait time.Duration) (status int16, retryAfter bool) {
	_ = c.SetDeadline(time.Now().Add(wait + shotTimeout)) // A broken connection says so in a moment.
	if _, err := c.Write(c.request.of(key, order, wait)); err != nil {
		return 0, false
	}
	status, retryAfter, err := c.read()
	if err != nil {
		return 0, false
	}
	return status, retryAfter
}

var errNotHTTP = errors.New("the answer is not HTTP/1.1 with a length")

// read reads a whole answer. net/http would do, at three times the cost.
func (c *conn) read() (status int16, retryAfter bool, err error) {
	line, err := c.reader.ReadSlice('\n')
	if err != nil {
		return 0, false, err
	}
	if len(line) < len("HTTP/1.1 200") || !bytes.HasPrefix(line, []byte("HTTP/1.1 ")) {
		return 0, false, errNotHTTP
	}
	code, err := strconv.ParseInt(string(line[9:12]), 10, 16)
	if err != nil {
		return 0, false, errNotHTTP
	}
	length := -1
	for {
		if line, err = c.reader.ReadSlice('\n'); err != nil {
			return 0, false, err
		}
		name, value, _ := bytes.Cut(bytes.TrimSpace(line), []byte(": "))
		if len(name) == 0 {
			break
		}
		switch string(name) {
		case "Content-Length":
			if length, err = strconv.Atoi(string(value)); err != nil {
				return 0, false, errNotHTTP
			}
		case "Retry-After":
			seconds, err := strconv.Atoi(string(value))
			retryAfter = err == nil && seconds > 0
		}
	}
	if length < 0 {
		return 0, false, errNotHTTP
	}
	_, err = c.reader.Discard(length)
	return int16(code), retryAfter, err
}
