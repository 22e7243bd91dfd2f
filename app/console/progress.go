package console

import (
	"io"

	"waybill/reconcile/books"
)

// booksWithProgress returns books that publish their current step to the user's session until the request ends.
func (c *Console) booksWithProgress(r *request) books.Books {
	b := c.Books
	b.OnStep = func(description string) { c.steps.Store(r.token, description) }
	r.atEnd(func() { c.steps.Delete(r.token) })
	return b
}

// showProgress writes the step of the session's preview or close. The response is empty unless this process is running one.
func (c *Console) showProgress(r *request) error {
	step, _ := c.steps.Load(r.token)
	description, _ := step.(string)
	r.w.Header().Set("Content-Type", "text/plain; charset=utf-8")
	_, err := io.WriteString(r.w, description)
	return err
}
