package console

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestProviders(t *testing.T) {
	t.Parallel()
	byEmail := Settings{GroupsClaim: "email, hd", ViewerGroups: []string{"example.com"}, OperatorGroups: []string{"Kim@example.com", "kim@gmail.com"}}
	google, defaults := byEmail, Settings{Enabled: true, Issuer: googleIssuer, GroupsClaim: "groups", ViewerGroups: []string{"support"}}
	google.Enabled, google.Issuer = true, googleIssuer
	roles := Settings{GroupsClaim: "roles", FinanceGroups: []string{"Waybill.Finance"}}
	overage := claims{"groups": "src1"}
	for name, tt := range map[string]struct {
		settings Settings
		claims   claims
		want     string
	}{
		"listed address":       {google, claims{"email": "kim@example.com", "email_verified": true, "hd": "example.com"}, "operator"},
		"listed domain":        {google, claims{"email": "bob@example.com", "email_verified": true, "hd": "example.com"}, "viewer"},
		"Gmail":                {google, claims{"email": "kim@gmail.com", "email_verified": true}, "operator"},
		"other domain":         {google, claims{"email": "kim@example.org", "email_verified": true, "hd": "example.org"}, "has no Waybill role"},
		"personal account":     {google, claims{"email": "kim@example.com", "email_verified": true}, "does not vouch"},
		"Google with defaults": {defaults, claims{"email": "kim@gmail.com", "email_verified": true}, `sent no "groups" claim`},
		"unverified":           {byEmail, claims{"email": "kim@example.com", "email_verified": false}, "does not vouch"},
		"unverified as text":   {byEmail, claims{"email": "kim@example.com", "email_verified": "false"}, "does not vouch"},
		"Kelvin sign":          {byEmail, claims{"email": "\u212aim@example.com", "email_verified": true}, "has no Waybill role"},
		"empty list":           {defaults, claims{"groups": []any{}}, "is in no group"},
		"hasgroups":            {defaults, claims{"hasgroups": true}, "too many groups"},
		"app role":             {roles, claims{"roles": []any{"Waybill.Finance"}, "_claim_names": map[string]any(overage)}, "finance"},
		"no app role":          {roles, claims{"_claim_names": map[string]any(overage)}, `sent no "roles" claim`},
	} {
		if user, err := tt.settings.admit(tt.claims); err != nil {
			require.ErrorContains(t, err, tt.want, name)
			require.Contains(t, tt.want, " ", "%s: want a role, got %v", name, err)
		} else {
			require.Equal(t, tt.want, tt.settings.roleOfGroups(user.Groups).String(), name)
		}
	}
	require.Empty(t, google.Warning())
	require.Contains(t, defaults.Warning(), "WAYBILL_OIDC_GROUPS_CLAIM=email,hd")
}
