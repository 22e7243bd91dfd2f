package console

import (
	"cmp"
	"slices"
	"strconv"
	"time"

	"waybill/app/caller"
	"waybill/storage/audit"
)

const (
	keyRepeated = "This form was already submitted, so no second key was created. A key is shown only once. " +
		"If you did not copy it, revoke it and create another."

	maxKeyDays = 3650
)

// scopeUses explains each scope in the form that creates a key.
var scopeUses = map[caller.Scope]string{
	caller.LabelsWrite:  "Order, cancel and void the caller's labels.",
	caller.LabelsRead:   "Read the caller's orders, labels and documents.",
	caller.FinanceRead:  "Read findings, invoices and months. Signs in to the console as a viewer.",
	caller.FinanceWrite: "Decide findings, record payments and close months. With finance:read, gives the finance role.",
	caller.Operator:     "Read and settle all callers' orders, and pause accounts. Gives the operator role.",
	caller.Admin:        "Create and revoke API keys, with any scope, and webhook endpoints. Gives the admin role.",
	caller.Support:      "Find all callers' orders in the console, with their recipients and tracking. Gives the support role.",
}

// apiKey is a row of the list of keys. State is active, expired or revoked.
type apiKey struct {
	caller.KeyInfo
	State string
}

func (c *Console) listKeys(r *request) error {
	all, err := c.Keys.List(r.Context())
	if err != nil {
		return err
	}
	var keys []apiKey
	var admins []string
	for _, info := range all {
		key := apiKey{info, "active"}
		if info.RevokedAt != nil {
			key.State = "revoked"
		} else if info.ExpiresAt != nil && !info.ExpiresAt.After(r.now) {
			key.State = "expired"
		}
		if key.State == "active" && slices.Contains(info.Scopes, caller.Admin) {
			admins = append(admins, info.ID)
		}
		if key.State == "active" || r.field("state") == "all" {
			keys = append(keys, key)
		}
	}
	return c.renderAdmin(r, "keys", "API keys", data{"Keys": keys, "Admins": admins})
}

func (c *Console) showKeyForm(r *request) error {
	callers, err := c.Records.Callers(r.Context())
	if err != nil {
		return err
	}
	var scopes []option
	for _, scope := range caller.AllScopes() {
		scopes = append(scopes, option{string(scope), scopeUses[scope], slices.Contains(r.Form["scope"], string(scope))})
	}
	return c.render(r, "newkey", "Create an API key", data{"Callers": callers, "Scopes": scopes, "MaxDays": maxKeyDays})
}

func (c *Console) createKey(r *request) (secret, error) {
	name := r.field("caller")
	if caller.CheckName(name) != nil {
		return secret{}, invalid("Enter the caller as 1 to 64 lower-case letters, digits, hyphens or underscores, such as fulfilment.")
	}
	scopes, err := caller.ParseScopes(r.Form["scope"])
	if err != nil {
		return secret{}, invalid("Choose at least one of the listed scopes.")
	}
	var days int
	if text := r.field("days"); text != "" {
		if days, err = strconv.Atoi(text); err != nil || days < 1 || days > maxKeyDays {
			return secret{}, invalid("Enter the lifetime as 1 to %d days, or leave it empty for a key that never expires.", maxKeyDays)
		}
	}
	key, err := c.Keys.Create(r.Context(), name, scopes, time.Duration(days)*24*time.Hour)
	if err != nil {
		return secret{}, err
	}
	return secret{
		Title: "API key created", Name: "API key", Value: key.Reveal(), Next: root + "/keys",
		Use: "It belongs to the caller " + name + ". Its scopes: " + scopes.String() + "." + c.keyUses(r, scopes),
	}, nil
}

// keyUses says how to use a new key in the console and in the API, as far as its scopes allow either.
func (c *Console) keyUses(r *request, scopes caller.Scopes) (text string) {
	switch {
	case roleOfKey(scopes) == anyone:
	case c.acceptsKeys():
		text = " To sign in, open " + cmp.Or(c.origin(), r.Header.Get("Origin")) + root + "/sign-in and paste the key."
	default:
		text = " It cannot sign in to this console, which accepts only single sign-on."
	}
	if !slices.Equal(scopes, caller.Scopes{caller.Support}) { // No route of the API uses that scope.
		text += ` To call the API, send the key in the header "Authorization: Bearer KEY".`
	}
	return text
}

func (c *Console) revokeKey(r *request) (string, error) {
	why, err := r.reason()
	if err != nil {
		return "", err
	}
	id := r.PathValue("id")
	if !carrierName.MatchString(id) { // Postgres refuses some other text.
		return "", caller.ErrUnknownKey
	}
	return "Revoked the API key " + id + ".", c.Keys.Revoke(audit.WithReason(r.Context(), why), id)
}
