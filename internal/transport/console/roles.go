package console

import (
	"slices"
	"strings"

	"waybill/caller"
)

// role is a set of permissions. Operator, finance and admin include viewer, and can be combined.
type role uint8

const (
	anyone   role = 0
	viewer   role = 1
	operator      = viewer | 2
	finance       = viewer | 4
	admin         = viewer | 8
)

func (r role) has(other role) bool { return r&other == other }

func (r role) String() string {
	if r == viewer {
		return "viewer"
	}
	var names []string
	for _, one := range []role{operator, finance, admin} {
		if r.has(one) {
			names = append(names, map[role]string{operator: "operator", finance: "finance", admin: "admin"}[one])
		}
	}
	return strings.Join(names, ", ")
}

// roleOfKey ignores the labels scopes: they cover one caller, and the console shows all callers.
func roleOfKey(scopes caller.Scopes) (r role) {
	if scopes.Has(caller.Operator) {
		r |= operator
	}
	if scopes.Has(caller.Admin) {
		r |= admin
	}
	if scopes.Has(caller.FinanceRead) {
		r |= viewer
		if scopes.Has(caller.FinanceWrite) {
			r |= finance
		}
	}
	return r
}

// roleOfGroups compares names exactly, except for email addresses.
func (s Settings) roleOfGroups(groups []string) (r role) {
	byEmail := slices.Contains(s.groupClaims(), emailClaim)
	for granted, names := range map[role][]string{viewer: s.ViewerGroups, operator: s.OperatorGroups, finance: s.FinanceGroups, admin: s.AdminGroups} {
		for _, name := range names {
			name = strings.TrimSpace(name)
			if name != "" && slices.ContainsFunc(groups, func(group string) bool {
				return group == name || byEmail && strings.Contains(name, "@") && lowerASCII(group) == lowerASCII(name)
			}) {
				r |= granted
			}
		}
	}
	return r
}

// lowerASCII leaves other letters alone, because Unicode folding would equate different addresses.
func lowerASCII(text string) string {
	return strings.Map(func(r rune) rune {
		if 'A' <= r && r <= 'Z' {
			return r + 'a' - 'A'
		}
		return r
	}, text)
}
