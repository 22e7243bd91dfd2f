package console

import (
	"cmp"
	"context"
	"errors"
	"io/fs"
	"net/http"
	"net/url"
	"os"
	"path"
	"slices"
	"strconv"
	"strings"
	"time"
	"unicode/utf8"
	"uuid"

	"go.uber.org/zap"

	"waybill/app/console/session"
	"waybill/carrier"
	"waybill/carrier/invoice"
	"waybill/reconcile/store"
	"waybill/storage/audit"
)

const (
	pageTimeout = 30 * time.Second
	maxForm     = 256 << 10
	maxSlowForm = 8 << 20
	maxUpload   = 64 << 20

	contentPolicy = "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self'; connect-src 'self'; " +
		"frame-src 'self'; form-action 'self'; base-uri 'none'; frame-ancestors 'none'"
)

type handler func(*request) error

// request is an HTTP exchange and its signed-in user, if any.
type request struct {
	*http.Request
	w     http.ResponseWriter
	token string
	user  session.Session
	role  role
	// now is in the user's time zone.
	now time.Time
	// status and alert are set when a page reports an error.
	status int
	alert  string
	// untimed is the request's context without the console's time limit.
	untimed  context.Context
	cleanups []func()
	// turn is the limit of which a slow request holds a slot.
	turn chan struct{}
}

// atEnd defers a function until the response has been written.
func (r *request) atEnd(cleanup func()) { r.cleanups = append(r.cleanups, cleanup) }

func (r *request) end() {
	for _, cleanup := range slices.Backward(r.cleanups) {
		cleanup()
	}
}

// serve wraps a route with security headers, error pages and logging.
func (c *Console) serve(route route) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, hr *http.Request) {
		w.Header().Set("Content-Security-Policy", contentPolicy)
		w.Header().Set("Cache-Control", "no-store")
		w.Header().Set("X-Content-Type-Options", "nosniff")
		w.Header().Set("Referrer-Policy", "same-origin")
		parent, timeout := hr.Context(), pageTimeout
		if route.slow {
			timeout = slowTimeout
		} else if route.method == http.MethodPost {
			// A second click aborts the first request, whose decision must still be completed.
			parent = context.WithoutCancel(parent)
		}
		ctx, cancel := context.WithTimeout(parent, timeout)
		defer cancel()
		r := &request{Request: hr.WithContext(ctx), w: w, untimed: parent}
		defer r.end()
		r.now = c.Now().In(loadZone(r.cookie(zoneCookie)))
		err := c.dispatch(route, r)
		if err == nil {
			return
		}
		r.report(err)
		if r.status >= http.StatusInternalServerError && hr.Context().Err() == nil {
			c.Logger.Error("request failed", zap.String("route", hr.Pattern), zap.Error(err))
		}
		if c.renderRefusal(r) != nil {
			http.Error(w, r.alert, r.status)
		}
	})
}

// dispatch checks the session, the role, the input and the CSRF token, and runs the handler.
func (c *Console) dispatch(route route, r *request) error {
	if route.role != anyone {
		if err := c.authenticate(r); err != nil {
			return err
		}
	}
	switch {
	case r.role.has(route.role):
	case r.role != anyone:
		return fail(http.StatusForbidden, "This needs the %s role. You are signed in as %s. Ask an admin for that role, or ask a colleague who has it.", route.role, r.role)
	case r.Method == http.MethodPost:
		return fail(http.StatusUnauthorized, "Your session has ended, so nothing was changed. Sign in and try again.")
	default:
		return r.redirect(root + "/sign-in?next=" + url.QueryEscape(r.URL.RequestURI()))
	}
	var err error
	if route.slow {
		err = c.parseInTurn(r)
	} else {
		err = r.parse(maxForm)
	}
	if err != nil {
		return err
	}
	if r.Method == http.MethodPost && route.role != anyone && !matches(r.PostFormValue("csrf"), "csrf", r.token) {
		return fail(http.StatusForbidden, "This form is from another session. Reload the page and try again.")
	}
	r.Request = r.WithContext(audit.WithActor(route.limitConns(r.Context()), r.user.Actor))
	return route.handle(r)
}

func (r *request) parse(limit int64) error {
	if r.ContentLength > limit {
		return errTooLarge
	}
	r.Body = http.MaxBytesReader(r.w, r.Body, limit)
	err := cmp.Or(r.ParseForm(), r.ParseMultipartForm(maxForm)) // A larger file goes to a temporary file.
	if form := r.MultipartForm; form != nil {
		r.atEnd(func() { _ = form.RemoveAll() })
	}
	if err != nil && !errors.Is(err, http.ErrNotMultipart) {
		return bodyError(err)
	}
	for _, values := range r.Form {
		if text := strings.Join(values, " "); !utf8.ValidString(text) || strings.ContainsRune(text, 0) {
			return errMalformed
		}
	}
	return nil
}

// bodyError explains why a body could not be read.
func bodyError(err error) error {
	if _, ok := errors.AsType[*http.MaxBytesError](err); ok {
		return errTooLarge
	}
	if _, ok := errors.AsType[*fs.PathError](err); ok {
		return err // The temporary folder is at fault, not the sender.
	}
	if errors.Is(err, os.ErrDeadlineExceeded) {
		return fail(http.StatusRequestTimeout, "The form or its file did not arrive in time. Check your connection, and try again.")
	}
	return errMalformed
}

// once runs an action for the first submission of a form only, and shows its result on the form's
// "next" page. Every rendering of a form has its own nonce.
func (c *Console) once(action func(*request) (notice string, err error)) handler {
	return func(r *request) error {
		form := r.submission()
		first, err := c.Sessions.Claim(r.Context(), r.token, form)
		if err != nil {
			return err
		}
		notice := "This form was already submitted, so it was not applied again."
		if first {
			notice, err = action(r)
		}
		ctx, cancel := context.WithTimeout(context.WithoutCancel(r.Context()), pageTimeout)
		defer cancel()
		if err != nil {
			// A retry is safe, because each action also checks the state that the user saw.
			return errors.Join(err, c.Sessions.Release(ctx, r.token, form))
		}
		if err := c.Sessions.SetNotice(ctx, r.token, notice); err != nil {
			return err
		}
		return r.redirect(r.field("next"))
	}
}

// submission identifies a submitted form, including its nonce.
func (r *request) submission() string { return r.URL.Path + "?" + r.Form.Encode() }

// redirect goes to a console page. Any other target is replaced by the overview.
func (r *request) redirect(target string) error {
	if !isPage(target) {
		target = root + "/"
	}
	http.Redirect(r.w, r.Request, target, http.StatusSeeOther)
	return nil
}

// isPage reports whether a link stays within the console.
func isPage(link string) bool {
	page, _, _ := strings.Cut(link, "?")
	return strings.HasPrefix(page, root+"/") && path.Clean(page) == strings.TrimSuffix(page, "/") && !strings.ContainsAny(page, `\%`)
}

func (r *request) field(name string) string { return strings.TrimSpace(r.Form.Get(name)) }

func (r *request) paging() store.Paging { return store.Paging{Cursor: r.field("cursor")} }

// date returns 0 for an empty field.
func (r *request) date(name string) (invoice.Date, error) {
	if r.field(name) == "" {
		return 0, nil
	}
	day, err := invoice.ParseDate(r.field(name))
	if err != nil {
		return 0, invalid("Enter dates as YYYY-MM-DD.")
	}
	return day, nil
}

// pathNumber returns 0, which no record has, for a malformed id.
func (r *request) pathNumber(name string) int64 {
	id, err := strconv.ParseInt(r.PathValue(name), 10, 64)
	if err != nil {
		return 0
	}
	return id
}

// pathID returns uuid.Nil, which no record has, for a malformed id.
func (r *request) pathID(name string) uuid.UUID {
	id, err := uuid.Parse(r.PathValue(name))
	if err != nil {
		return uuid.Nil()
	}
	return id
}

// reason returns the form's reason. It refuses one that would be truncated in storage.
func (r *request) reason() (string, error) {
	why := strings.Join(strings.Fields(r.field("why")), " ")
	stored := carrier.Sanitise(why)
	return stored, cmp.Or(audit.CheckReason(why), audit.CheckReason(stored))
}
