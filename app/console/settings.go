package console

import (
	"errors"
	"net"
	"net/url"
	"slices"
	"strings"
)

// Settings are the console's flags and environment variables.
type Settings struct {
	Enabled        bool     `name:"console" env:"WAYBILL_CONSOLE" help:"Serve the web console at /console."`
	URL            string   `name:"console-url" env:"WAYBILL_CONSOLE_URL" placeholder:"https://HOST" help:"The origin at which browsers reach the console. Required for OIDC."`
	KeySignIn      bool     `name:"console-key-sign-in" env:"WAYBILL_CONSOLE_KEY_SIGN_IN" help:"Allow sign-in by API key even if OIDC is configured."`
	Issuer         string   `name:"oidc-issuer" env:"WAYBILL_OIDC_ISSUER" placeholder:"URL" help:"The OIDC issuer for console sign-in."`
	ClientID       string   `name:"oidc-client-id" env:"WAYBILL_OIDC_CLIENT_ID" placeholder:"ID" help:"The OIDC client id. The secret is read from WAYBILL_OIDC_CLIENT_SECRET."`
	Scopes         []string `name:"oidc-scopes" env:"WAYBILL_OIDC_SCOPES" default:"email,profile" placeholder:"SCOPE" help:"Scopes to request besides openid (default ${default})."`
	GroupsClaim    string   `name:"oidc-groups-claim" env:"WAYBILL_OIDC_GROUPS_CLAIM" default:"groups" placeholder:"NAME" help:"The claims that list a user's groups, separated by commas (default ${default}). For Google use email,hd, and for Entra app roles use roles."`
	ViewerGroups   []string `name:"oidc-viewer-groups" env:"WAYBILL_OIDC_VIEWER_GROUPS" placeholder:"GROUP" help:"Groups with the viewer role."`
	SupportGroups  []string `name:"oidc-support-groups" env:"WAYBILL_OIDC_SUPPORT_GROUPS" placeholder:"GROUP" help:"Groups with the support role, which sees orders, recipients and tracking."`
	OperatorGroups []string `name:"oidc-operator-groups" env:"WAYBILL_OIDC_OPERATOR_GROUPS" placeholder:"GROUP" help:"Groups with the operator role."`
	FinanceGroups  []string `name:"oidc-finance-groups" env:"WAYBILL_OIDC_FINANCE_GROUPS" placeholder:"GROUP" help:"Groups with the finance role."`
	AdminGroups    []string `name:"oidc-admin-groups" env:"WAYBILL_OIDC_ADMIN_GROUPS" placeholder:"GROUP" help:"Groups with the admin role, which creates and revokes API keys and webhook endpoints."`
}

// Check reports all invalid settings.
func (s Settings) Check() error {
	if !s.Enabled || s.Issuer == "" && s.ClientID == "" {
		return nil
	}
	var errs []error
	if !isProtected(s.Issuer) {
		errs = append(errs, errors.New("WAYBILL_OIDC_ISSUER must be an https URL, or http on localhost"))
	}
	if !isProtected(s.URL) || strings.Count(s.origin(), "/") != 2 {
		errs = append(errs, errors.New("WAYBILL_CONSOLE_URL must be the console's origin, such as https://waybill.example.com"))
	}
	if s.ClientID == "" {
		errs = append(errs, errors.New("WAYBILL_OIDC_CLIENT_ID is required with WAYBILL_OIDC_ISSUER"))
	}
	if len(s.ViewerGroups)+len(s.SupportGroups)+len(s.OperatorGroups)+len(s.FinanceGroups)+len(s.AdminGroups) == 0 {
		errs = append(errs, errors.New("no group has a role: set WAYBILL_OIDC_OPERATOR_GROUPS, WAYBILL_OIDC_FINANCE_GROUPS, "+
			"WAYBILL_OIDC_ADMIN_GROUPS, WAYBILL_OIDC_SUPPORT_GROUPS or WAYBILL_OIDC_VIEWER_GROUPS"))
	}
	return errors.Join(errs...)
}

// Warning describes settings that are valid but admit nobody. It is empty if there are none.
func (s Settings) Warning() string {
	if !s.Enabled || s.Issuer != googleIssuer {
		return ""
	}
	if slices.Equal(s.groupClaims(), []string{"groups"}) || slices.Contains(s.Scopes, "groups") {
		return "Google has no groups claim or scope, so single sign-on admits nobody: set WAYBILL_OIDC_GROUPS_CLAIM=email,hd " +
			"and WAYBILL_OIDC_SCOPES=email,profile, and list email addresses or domains as the groups"
	}
	return ""
}

func (s Settings) groupClaims() []string {
	names := strings.Split(s.GroupsClaim, ",")
	for i, name := range names {
		names[i] = strings.TrimSpace(name)
	}
	return names
}

func (s Settings) origin() string { return strings.TrimSuffix(strings.TrimSuffix(s.URL, "/"), root) }

func (s Settings) acceptsKeys() bool { return s.Issuer == "" || s.KeySignIn }

func isProtected(address string) bool {
	return strings.HasPrefix(address, "https://") || isLocalHTTP(address)
}

func isLocalHTTP(address string) bool {
	u, err := url.Parse(address)
	return err == nil && u.Scheme == "http" && (u.Hostname() == "localhost" || net.ParseIP(u.Hostname()).IsLoopback())
}
