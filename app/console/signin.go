package console

import (
	"cmp"
	"crypto/hmac"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"net/http"
	"time"

	"waybill/app/caller"
	"waybill/app/console/session"
	"waybill/storage/audit"
)

const sessionCookie = "waybill_session"

// authenticate sets the request's user and role if it has a live session.
func (c *Console) authenticate(r *request) (err error) {
	if r.token = r.cookie(sessionCookie); r.token == "" {
		return nil
	}
	r.user, err = c.Sessions.Find(r.Context(), r.token)
	switch {
	case err != nil:
	case r.user.KeyID == "" && c.Issuer != "":
		r.role = c.roleOfGroups(r.user.Groups)
	case r.user.KeyID != "" && c.acceptsKeys():
		var key caller.Caller
		if key, err = c.Keys.Lookup(r.Context(), r.user.KeyID); err == nil {
			r.role = roleOfKey(key.Scopes)
		}
	}
	if errors.Is(err, session.ErrNotFound) || errors.Is(err, caller.ErrUnauthenticated) {
		return nil
	}
	return err
}

func (c *Console) showSignIn(r *request) error {
	return c.render(r, "signin", "Sign in", data{"OIDC": c.Issuer != "", "Origin": c.origin(), "Keys": c.acceptsKeys()})
}

func (c *Console) signInWithKey(r *request) error {
	key, err := c.checkKey(r)
	switch {
	case err == nil:
		return c.signIn(r, session.Session{Actor: audit.KeyActor(key.ID, key.KeyID), KeyID: key.KeyID}, r.field("next"))
	case r.report(err):
		return c.showSignIn(r)
	}
	return err
}

func (c *Console) checkKey(r *request) (caller.Caller, error) {
	if !c.acceptsKeys() {
		return caller.Caller{}, fail(http.StatusForbidden, "Sign-in by API key is turned off. Use single sign-on.")
	}
	if origin := r.Header.Get("Origin"); origin != "" && !isProtected(origin) {
		return caller.Caller{}, invalid("The console needs HTTPS, except on localhost.")
	}
	key, err := c.Keys.Authenticate(r.Context(), "Bearer "+r.field("key"))
	if err == nil && roleOfKey(key.Scopes) == anyone {
		err = fail(http.StatusForbidden, "This key cannot use the console. It needs the operator, support, finance:read or admin scope.")
	}
	return key, err
}

func (c *Console) signIn(r *request, user session.Session, next string) error {
	token, err := c.Sessions.Create(r.Context(), user)
	if err != nil {
		return err
	}
	c.setCookie(r, sessionCookie, token, session.Lifetime)
	return r.redirect(next)
}

func (c *Console) signOut(r *request) error {
	if err := c.Sessions.End(r.Context(), r.token); err != nil {
		return err
	}
	c.setCookie(r, sessionCookie, "", -time.Second)
	return r.redirect(root + "/sign-in")
}

// setCookie omits Secure only for plain HTTP on localhost, where not every browser accepts it. It
// does not rely on the Host header, which a proxy may rewrite.
func (c *Console) setCookie(r *request, name, value string, lifetime time.Duration) {
	http.SetCookie(r.w, &http.Cookie{ //nolint:gosec // G124: Secure everywhere but on localhost.
		Name: name, Value: value, Path: root, MaxAge: int(lifetime.Seconds()), HttpOnly: true, SameSite: http.SameSiteLaxMode,
		Secure: !isLocalHTTP(cmp.Or(r.Header.Get("Origin"), c.URL)),
	})
}

func (r *request) cookie(name string) string {
	if cookie, err := r.Cookie(name); err == nil {
		return cookie.Value
	}
	return ""
}

// derive returns a value that proves knowledge of a cookie's secret without revealing it.
func derive(purpose, secret string) string {
	mac := hmac.New(sha256.New, []byte(secret))
	mac.Write([]byte(purpose))
	return hex.EncodeToString(mac.Sum(nil))
}

func matches(value, purpose, secret string) bool {
	return secret != "" && hmac.Equal([]byte(value), []byte(derive(purpose, secret)))
}
