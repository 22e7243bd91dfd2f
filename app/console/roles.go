package console

import (
	"slices"
	"strings"

	"waybill/app/caller"
)

// role is a set of permissions. Roles can be combined.
type role uint8

const (
	anyone role = 0

	// Every role includes signedIn, which finds orders. Support adds their recipients, and viewer adds all other records.
	signedIn role = 1
	support       = signedIn | 2
	viewer        = signedIn | 4
	operator      = redeliverer | support | 8
	finance       = viewer | 16
	admin         = redeliverer | 32

	// redeliverer is what operators and admins share. Nobody has it alone.
	redeliverer = viewer | 64
)

var roleNames = map[role]string{operator: "operator", finance: "finance", admin: "admin", viewer: "viewer", support: "support"}

func (r role) has(other role) bool { return r&other == other }

// String omits a role that another one includes.
func (r role) String() string {
	if r == redeliverer {
		return "operator or admin"
	}
	var names []string
	var named role
	for _, one := range []role{operator, finance, admin, viewer, support} {
		if r.has(one) && !named.has(one) {
			names, named = append(names, roleNames[one]), named|one
		}
	}
	return strings.Join(names, ", ")
}

// roleOfKey ignores the labels scopes: they cover one caller, and the console shows all callers.
func roleOfKey(scopes caller.Scopes) (r role) {
	if scopes.Has(caller.Operator) {
		r |= operator
	}
	if scopes.Has(caller.Support) {
		r |= support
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
	for granted, names := range map[role][]string{
		support: s.SupportGroups, viewer: s.ViewerGroups, operator: s.OperatorGroups, finance: s.FinanceGroups, admin: s.AdminGroups,
	} {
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
