package console

import (
	"cmp"
	"fmt"
	"net/http"
	"slices"
	"strings"

	"waybill/app/console/session"
	"waybill/carrier"
)

const (
	googleIssuer = "https://accounts.google.com"
	emailClaim   = "email"
)

// claims are what the identity provider says about a user.
type claims map[string]any

func (c claims) text(name string) string {
	text, _ := c[name].(string)
	return carrier.Sanitise(text)
}

// list accepts a single string too, which some providers send for one group.
func (c claims) list(name string) (names []string) {
	values, _ := c[name].([]any)
	for _, value := range append(values, c[name]) {
		if text, ok := value.(string); ok {
			names = append(names, text)
		}
	}
	return names
}

func (c claims) has(name string) bool { return c[name] != nil }

// overage reports whether the provider left a claim out of the token and refers to its own API instead.
// Microsoft Entra ID does that for a user in more than 200 groups.
func (c claims) overage(name string) bool {
	elsewhere, _ := c["_claim_names"].(map[string]any)
	return !c.has(name) && (elsewhere[name] != nil || name == "groups" && c.has("hasgroups"))
}

// actor is the verified email address. Users may choose their other names, so those get the subject too.
func (c claims) actor() string {
	if verified, _ := c["email_verified"].(bool); verified && c.text(emailClaim) != "" {
		return c.text(emailClaim)
	}
	name := cmp.Or(c.text("preferred_username"), c.text(emailClaim), c.text("name"), "user")
	return fmt.Sprintf("%.*s (%s)", session.MaxUserName, name, c.text("sub"))
}

// ownsEmail is false if the provider does not vouch for the address. Google also marks an address at another
// mail provider as verified, although it may have changed hands since.
func (c claims) ownsEmail(issuer string) bool {
	if issuer == googleIssuer {
		verified, _ := c["email_verified"].(bool)
		return verified && (c.text("hd") != "" || strings.HasSuffix(strings.ToLower(c.text(emailClaim)), "@gmail.com"))
	}
	return fmt.Sprint(c["email_verified"]) != "false" // Some providers send a string, and some nothing.
}

// admit returns the session of a user who has a role. Otherwise its error says what is missing.
func (s Settings) admit(c claims) (session.Session, error) {
	user, names := session.Session{Actor: c.actor()}, s.groupClaims()
	unverified := slices.Contains(names, emailClaim) && c.has(emailClaim) && !c.ownsEmail(s.Issuer)
	for _, name := range names {
		if name != emailClaim || !unverified {
			user.Groups = append(user.Groups, c.list(name)...)
		}
	}
	refuse := func(format string, args ...any) (session.Session, error) {
		return session.Session{}, fail(http.StatusForbidden, format, args...)
	}
	switch {
	case s.roleOfGroups(user.Groups) != anyone:
		return user, nil
	case slices.ContainsFunc(names, c.overage):
		return refuse("%s is in too many groups for the identity provider to list them. Ask your administrator "+
			"to use app roles, or to send only the groups assigned to Waybill.", user.Actor)
	case !slices.ContainsFunc(names, c.has):
		return refuse("The identity provider sent no %q claim for %s. Ask your administrator to assign you a group or role, "+
			"and to check WAYBILL_OIDC_GROUPS_CLAIM and WAYBILL_OIDC_SCOPES.", s.GroupsClaim, user.Actor)
	case unverified:
		return refuse("The identity provider does not vouch for the email address of %s. Sign in with your work account.", user.Actor)
	case slices.Contains(names, emailClaim):
		return refuse("%s has no Waybill role. Ask your administrator for access.", user.Actor)
	}
	return refuse("%s is in no group that has a Waybill role. Ask your administrator for access.", user.Actor)
}
