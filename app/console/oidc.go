package console

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"time"

	"github.com/coreos/go-oidc/v3/oidc"
	"golang.org/x/oauth2"
)

// flowCookie holds the page to return to, and the secret from which a sign-in's state, nonce and PKCE
// verifier are derived.
const flowCookie = "waybill_oidc"

var errProvider = fail(http.StatusBadGateway, "Single sign-on failed at the identity provider. The API's log has the cause.")

// discover runs for each sign-in, so that an unreachable provider never stops the API from starting.
func (c *Console) discover(ctx context.Context) (*oidc.Provider, *oauth2.Config, error) {
	provider, err := oidc.NewProvider(oidc.ClientContext(ctx, &http.Client{Timeout: 10 * time.Second}), c.Issuer)
	if err != nil {
		return nil, nil, fmt.Errorf("discovering the OIDC provider: %w", err)
	}
	return provider, &oauth2.Config{
		ClientID: c.ClientID, ClientSecret: c.ClientSecret, Endpoint: provider.Endpoint(),
		RedirectURL: c.origin() + root + "/oidc/callback", Scopes: append([]string{oidc.ScopeOpenID}, c.Scopes...),
	}, nil
}

func (c *Console) startOIDC(r *request) error {
	if c.Issuer == "" {
		return errNotFound
	}
	_, client, err := c.discover(r.Context())
	if err != nil {
		return errors.Join(errProvider, err)
	}
	secret := rand.Text()
	c.setCookie(r, flowCookie, secret+":"+url.QueryEscape(r.field("next")), 10*time.Minute)
	target := client.AuthCodeURL(derive("state", secret), oidc.Nonce(derive("nonce", secret)), oauth2.S256ChallengeOption(derive("pkce", secret)))
	http.Redirect(r.w, r.Request, target, http.StatusSeeOther)
	return nil
}

func (c *Console) finishOIDC(r *request) error {
	secret, next, _ := strings.Cut(r.cookie(flowCookie), ":")
	if c.Issuer == "" || !matches(r.field("state"), "state", secret) {
		return invalid("This sign-in has expired or was started in another browser. Sign in again.")
	}
	c.setCookie(r, flowCookie, "", -time.Second)
	if code := r.field("error"); code != "" {
		return fail(http.StatusForbidden, "The identity provider refused the sign-in: %.60s.", code)
	}
	claims, err := c.exchange(r.Context(), r.field("code"), secret)
	if err != nil {
		return errors.Join(errProvider, err)
	}
	user, err := c.admit(claims)
	if err != nil {
		return err
	}
	next, _ = url.QueryUnescape(next) // A damaged target leads to the overview.
	return c.signIn(r, user, next)
}

// exchange redeems an authorization code and returns the user's verified claims.
func (c *Console) exchange(ctx context.Context, code, secret string) (claims, error) {
	provider, client, err := c.discover(ctx)
	if err != nil {
		return nil, err
	}
	token, err := client.Exchange(ctx, code, oauth2.VerifierOption(derive("pkce", secret)))
	if err != nil {
		return nil, fmt.Errorf("redeeming the code: %w", err)
	}
	raw, _ := token.Extra("id_token").(string)
	id, err := provider.Verifier(&oidc.Config{ClientID: c.ClientID}).Verify(ctx, raw)
	if err != nil {
		return nil, err
	}
	if !matches(id.Nonce, "nonce", secret) || id.Subject == "" {
		return nil, errors.New("the ID token has the wrong nonce or no subject")
	}
	found := claims{}
	if err := id.Claims(&found); err != nil {
		return nil, err
	}
	absent := func(name string) bool { return !found.has(name) && !found.overage(name) }
	if !slices.ContainsFunc(c.groupClaims(), absent) || provider.UserInfoEndpoint() == "" {
		return found, nil
	}
	// A provider may return the claims of requested scopes from UserInfo only (OIDC Core, 5.4).
	info, err := provider.UserInfo(ctx, oauth2.StaticTokenSource(token))
	if err != nil {
		return nil, err
	}
	if info.Subject != id.Subject {
		return nil, errors.New("the UserInfo response is for another subject")
	}
	return found, info.Claims(&found)
}
