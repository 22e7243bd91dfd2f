package console

import (
	"context"
	"io"
	"mime"
	"net/http"
	"os"
	"time"
)

// A slow route first receives a large body into a temporary file, and then waits for its turn. A slow sender therefore
// holds no turn, and a waiting request holds almost no memory.
const (
	// slowAtOnce is the number of slow routes that run at once. A route that works on an uploaded file moves to a
	// queue of its own, so that imports block no export. That queue runs one route at a time, because the spreadsheet
	// library holds much of a workbook in memory.
	slowAtOnce = 2

	// spooledAtOnce is the number of bodies in temporary files. Further senders wait.
	spooledAtOnce = 8

	// slowTimeout limits the time to receive a body and wait for a turn and, separately, the turn itself.
	slowTimeout = 10 * time.Minute

	// stallTimeout limits the time for which a sender may send nothing.
	stallTimeout = time.Minute
)

var errBusy = fail(http.StatusTooManyRequests, "Other uploads, exports or month previews are still running. Try again in a moment.")

// parseInTurn reads the form of a slow route, and waits until the route may run.
func (c *Console) parseInTurn(r *request) error {
	r.extendResponse()
	if r.ContentLength >= 0 && r.ContentLength <= maxForm {
		if err := r.parse(maxForm); err != nil {
			return err
		}
		return r.takeTurn(c.slowSlots)
	}
	limit := r.slowLimit()
	if r.ContentLength > limit {
		return errTooLarge
	}
	if err := r.await(c.spoolSlots); err != nil {
		return err
	}
	r.atEnd(func() { <-c.spoolSlots })
	if err := r.spoolBody(limit); err != nil {
		return err
	}
	if err := r.takeTurn(c.slowSlots); err != nil {
		return err
	}
	return r.parse(limit)
}

// slowLimit returns the size limit of a slow route's body. Only a multipart form can contain a file.
func (r *request) slowLimit() int64 {
	if kind, _, _ := mime.ParseMediaType(r.Header.Get("Content-Type")); kind == "multipart/form-data" {
		return maxForm + maxUpload
	}
	return maxSlowForm
}

// takeTurn gives up any other turn, waits for one of the slots, and then restarts the request's time limit.
func (r *request) takeTurn(slots chan struct{}) error {
	if r.turn == slots {
		return nil
	}
	r.endTurn()
	if err := r.await(slots); err != nil {
		return err
	}
	r.turn = slots
	r.atEnd(r.endTurn)
	// The new context keeps the request's values, such as the actor for the audit log.
	ctx, cancel := context.WithTimeout(context.WithoutCancel(r.Context()), slowTimeout)
	stop := context.AfterFunc(r.untimed, cancel)
	r.atEnd(func() { stop(); cancel() })
	r.Request = r.WithContext(ctx)
	r.extendResponse()
	return nil
}

func (r *request) endTurn() {
	if r.turn != nil {
		<-r.turn
		r.turn = nil
	}
}

// extendResponse allows the response until shortly after the request's time limit, so that a timeout can be reported.
func (r *request) extendResponse() {
	deadline, _ := r.Context().Deadline()
	_ = http.NewResponseController(r.w).SetWriteDeadline(deadline.Add(pageTimeout)) // If unsupported, the server's limit applies.
}

// await takes one of the slots.
func (r *request) await(slots chan struct{}) error {
	select {
	case slots <- struct{}{}:
		return nil
	case <-r.Context().Done():
		return errBusy
	}
}

// tempFile returns a file that lasts until the request ends. It has no name, so a killed process leaves nothing behind.
func (r *request) tempFile() (*os.File, error) {
	file, err := os.CreateTemp("", "waybill-console-")
	if err != nil {
		return nil, err
	}
	r.atEnd(func() { _ = file.Close() })
	return file, os.Remove(file.Name())
}

// spoolBody replaces the body with a copy in a temporary file.
func (r *request) spoolBody(limit int64) error {
	file, err := r.tempFile()
	if err != nil {
		return err
	}
	control := http.NewResponseController(r.w)
	size, err := io.Copy(file, http.MaxBytesReader(r.w, impatientBody{r.Body, r.Context(), control}, limit))
	if err != nil {
		return bodyError(err)
	}
	_ = control.SetReadDeadline(time.Time{}) // An expired deadline would cancel the request.
	r.Body = io.NopCloser(io.NewSectionReader(file, 0, size))
	return nil
}

// impatientBody fails if the sender stalls, or if ctx ends.
type impatientBody struct {
	io.ReadCloser
	ctx     context.Context
	control *http.ResponseController
}

// Read implements [io.Reader].
func (b impatientBody) Read(p []byte) (int, error) {
	if b.ctx.Err() != nil {
		return 0, os.ErrDeadlineExceeded
	}
	_ = b.control.SetReadDeadline(time.Now().Add(stallTimeout)) //nolint:forbidigo // Network timeouts use real time.
	return b.ReadCloser.Read(p)
}
