package apicore

import (
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"time"

	"waybill/outbox/problem"
)

// ReadBody reads the whole body, within limits of size and time, and waits until there is memory to decode it.
// decodedSize returns the size of a body after decompression. Unless there is an error, the caller must release
// the reservation.
func (c *Core) ReadBody(w http.ResponseWriter, r *http.Request, limit int64, decodedSize func([]byte) int) ([]byte, *Reservation, error) {
	deadline, reservation := c.Now().Add(c.BodyTimeout), &Reservation{budget: c.bodies}
	body, err := c.receive(w, r, limit, deadline, reservation)
	if err == nil {
		err = reservation.awaitDecoding(r.Context(), int64(decodedSize(body)), deadline)
	}
	if err != nil {
		reservation.Release()
		return nil, nil, err
	}
	return body, reservation, nil
}

func (c *Core) receive(w http.ResponseWriter, r *http.Request, limit int64, deadline time.Time, reservation *Reservation) ([]byte, error) {
	control := http.NewResponseController(w)
	if err := control.SetReadDeadline(deadline); err != nil {
		return nil, fmt.Errorf("setting the body's deadline: %w", err)
	}
	limited := http.MaxBytesReader(w, r.Body, limit)
	body, err := io.ReadAll(&countedBody{Reader: limited, reservation: reservation})
	if refused, noRoom := errors.AsType[*problem.Error](err); noRoom {
		// Many clients read no response until they have sent the whole body.
		reservation.Release()
		if _, err = io.Copy(io.Discard, limited); err == nil {
			return nil, refused
		}
	}
	var tooLarge *http.MaxBytesError
	switch {
	case errors.As(err, &tooLarge):
		return nil, TooLarge(limit)
	case errors.Is(err, os.ErrDeadlineExceeded):
		// What is left of the body is not waited for.
		closeConnection(w, r)
		return nil, problem.Refuse(problem.RequestTimeout, fmt.Sprintf("The body must arrive within %s.", c.BodyTimeout))
	case err != nil:
		closeConnection(w, r)
		// A body that was cut off says nothing about the one that was meant.
		return nil, problem.Refuse(problem.RequestTimeout, "The body is incomplete. Retry the request.").Because(err)
	}
	// The deadline was the body's: a request that waits for its label has longer.
	if err := control.SetReadDeadline(time.Time{}); err != nil {
		return nil, fmt.Errorf("lifting the body's deadline: %w", err)
	}
	return body, nil
}

// TooLarge returns the error for a body of more than limit bytes.
func TooLarge(limit int64) error {
	return problem.Refuse(problem.BodyTooLarge, fmt.Sprintf("The body exceeds the limit of %d bytes.", limit))
}

// closeConnection ends an HTTP/1 connection after the response. An HTTP/2 connection carries other requests too.
func closeConnection(w http.ResponseWriter, r *http.Request) {
	if r.ProtoMajor == 1 {
		w.Header().Set("Connection", "close")
	}
}
