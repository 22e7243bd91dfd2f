package console

import (
	"context"
	"errors"
	"net/http"
)

// errCannotAdminister is shown where the API's database role lacks the privileges of migrations.Roles.ConsoleAdmin.
var errCannotAdminister = fail(http.StatusForbidden, "This API's database role cannot change API keys or webhook endpoints. "+
	`To allow it, run "waybill migrate --console-admin-role ROLE" as the owner of the tables. `+
	`Otherwise, use "waybill keys" and "waybill webhooks".`)

// privileged refuses an admin's action if the database role was not granted the privileges for it.
func (c *Console) privileged(handle handler) handler {
	return func(r *request) error {
		allowed, err := c.Records.CanAdminister(r.Context())
		if err != nil {
			return err
		}
		if !allowed {
			return errCannotAdminister
		}
		return handle(r)
	}
}

// renderAdmin renders a page that offers an admin's actions. If the database role forbids them, the page says so instead.
func (c *Console) renderAdmin(r *request, page, title string, d data) (err error) {
	var allowed bool
	d["Unprivileged"] = ""
	if r.role.has(admin) {
		if allowed, err = c.Records.CanAdminister(r.Context()); err != nil {
			return err
		}
		if !allowed {
			d["Unprivileged"] = errCannotAdminister.Error()
		}
	}
	d["CanChange"] = allowed
	return c.render(r, page, title, d)
}

// secret is a new credential, and the text of the page that shows it.
type secret struct {
	Title, Name, Value string
	// Use says what to do with it, and Warning what may keep it from working.
	Use, Warning string
	// Next is the page to continue with.
	Next string
}

// reveal is [Console.once] for an action that creates a secret. The secret appears only in the response to the first
// submission, because a redirect would have to store it. A repeat leads to the list, with the given notice.
// If the input is refused, showForm shows it again.
func (c *Console) reveal(create func(*request) (secret, error), showForm handler, list, repeated string) handler {
	return c.privileged(func(r *request) error {
		first, err := c.Sessions.Claim(r.Context(), r.token, r.submission())
		if err != nil {
			return err
		}
		if !first {
			if err := c.Sessions.SetNotice(r.Context(), r.token, repeated); err != nil {
				return err
			}
			return r.redirect(root + list)
		}
		created, err := create(r)
		if err == nil {
			return c.render(r, "secret", created.Title, data{"Secret": created})
		}
		if !r.report(err) {
			return err // The claim stays, because the secret may have been stored.
		}
		ctx, cancel := context.WithTimeout(context.WithoutCancel(r.Context()), pageTimeout)
		defer cancel()
		if releaseErr := c.Sessions.Release(ctx, r.token, r.submission()); releaseErr != nil {
			return errors.Join(err, releaseErr)
		}
		return showForm(r)
	})
}
