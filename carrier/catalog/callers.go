package catalog

import (
	"cmp"
	"errors"
	"regexp"
	"slices"
)

// callerPattern is the rule of package caller, which the catalog cannot import because it needs a database.
var callerPattern = regexp.MustCompile(`^[a-z0-9_-]{1,64}$`)

// Callers returns the callers that the named account is limited to, or nil if every caller may use it.
func (c *Catalog) Callers(name string) []string { return slices.Clone(c.carriers[name].entry.Callers) }

// For returns the catalog as a caller sees it. An account that is limited to other callers does not exist there, unless
// its id is among keptIDs. If the default account does not exist, DefaultCarrier is empty.
func (c *Catalog) For(callerID string, keptIDs ...string) *Catalog {
	if !c.limited {
		return c
	}
	view := *c
	view.carriers, view.whole = map[string]listed{}, cmp.Or(c.whole, c)
	for name, account := range c.carriers {
		if only := account.entry.Callers; only == nil || slices.Contains(only, callerID) || slices.Contains(keptIDs, c.ID(name)) {
			view.carriers[name] = account
		}
	}
	if _, ok := view.carriers[c.DefaultCarrier]; !ok {
		view.DefaultCarrier = ""
	}
	return &view
}

// checkCallers needs to know whether the file has the field, because a field without a value is decoded like a missing
// one. Deleting the last name of a list would otherwise open the account to every caller.
func (e entry) checkCallers(written bool) error {
	c := checklist{prefix: "callers: "}
	c.require(len(e.Callers) > 0 || e.Callers == nil && !written, "must list at least one caller. Remove the field to allow every caller")
	for _, name := range e.Callers {
		c.require(callerPattern.MatchString(name), "%q is not a caller's name, which is 1 to 64 of a-z, 0-9, - and _", name)
	}
	return errors.Join(c.errs...)
}
