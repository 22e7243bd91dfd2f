package accountid

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"

	"waybill/carrier/carrierkind"
)

// Account is an entry of carriers.yaml, with the fields of catalog.Identity. ID is empty unless the file states it.
type Account struct {
	Name, ID, Kind, Number, Fingerprint, Settings string

	Environment carrierkind.Environment
	MayCross    bool
	Clues       map[string]carrierkind.Environment
}

// ErrAmbiguous means that an account with a new name may be one of several.
var ErrAmbiguous = errors.New("the rename is ambiguous")

// Match returns the id of each account by name. It also maps the former names of these accounts, unless
// another account has used the name since. reserved lists ids that are in use but have no record.
func (h History) Match(accounts []Account, reserved []string) (map[string]string, error) {
	m := matcher{history: h, open: slices.Clone(accounts), ids: map[string]string{}, taken: map[string]bool{}}
	for _, a := range accounts {
		if a.ID == "" {
			continue
		}
		if h.crosses(a, a.ID) {
			return nil, fmt.Errorf("account %s: %w: the id %s belongs to a %s account; remove the id, or set an unused one",
				a.Name, ErrCrossing, a.ID, h.latest(a.ID).environmentFor(a))
		}
		m.assign(a, a.ID)
	}
	sameAccount := func(a Account, r Record) bool { return r.Latest && r.Fingerprint == a.Fingerprint }
	usedBefore := func(a Account, r Record) bool { return r.Name == a.Name && r.Fingerprint == a.Fingerprint }

	// The account is unchanged, or has one of its former names again.
	m.first(func(a Account, r Record) bool { return usedBefore(a, r) && h.latest(r.ID).Fingerprint == a.Fingerprint })
	// It has a new name. Entries that share an account number are told apart by their other settings.
	m.unique(func(a Account, r Record) bool { return sameAccount(a, r) && r.Settings == a.Settings })
	m.unique(sameAccount)
	// An earlier configuration is in use again.
	m.first(usedBefore)
	for _, a := range m.open {
		if candidates := m.candidates(a, sameAccount); len(candidates) > 0 {
			return nil, fmt.Errorf("account %s: %w: it has the kind, base_url and account number of %s; "+
				"set its id to the one that it continues, or to a new one", a.Name, ErrAmbiguous, strings.Join(candidates, " and "))
		}
	}
	// Its URL or account number has changed. Open calls and voids check the number themselves.
	m.first(func(a Account, r Record) bool { return r.Latest && r.Name == a.Name && r.Kind == a.Kind })

	for _, a := range slices.Clone(m.open) {
		id := a.Name
		for n := 2; m.taken[id] || h.latest(id).Latest || id != a.Name && (slices.Contains(reserved, id) || named(accounts, id)); n++ {
			id = numbered(a.Name, n)
		}
		m.assign(a, id)
	}
	m.addFormerNames()
	return m.ids, nil
}

func named(accounts []Account, name string) bool {
	return slices.ContainsFunc(accounts, func(a Account) bool { return a.Name == name })
}

// maxStem leaves room for a number within the 32 characters of an account's name.
const maxStem = 28

func numbered(name string, n int) string {
	return fmt.Sprint(strings.TrimRight(name[:min(len(name), maxStem)], "-_"), "-", n)
}

// matcher pairs accounts with ids. Each is used at most once.
type matcher struct {
	history History
	open    []Account
	ids     map[string]string
	taken   map[string]bool
}

type rule func(Account, Record) bool

func (m *matcher) assign(a Account, id string) {
	m.ids[a.Name], m.taken[id] = id, true
	m.open = slices.DeleteFunc(m.open, func(other Account) bool { return other.Name == a.Name })
}

// candidates returns the free ids that fit an account, in the order of the history. An account whose environment is unknown
// is assumed to be in that of its first candidate, which is the one that was used last.
func (m *matcher) candidates(a Account, fits rule) (ids []string) {
	for _, r := range m.history {
		if !m.taken[r.ID] && fits(a, r) && !m.history.crosses(a, r.ID) {
			ids = append(ids, r.ID)
			a.Environment = cmp.Or(a.Environment, m.history.latest(r.ID).Environment)
		}
	}
	return ids
}

// first gives each open account its first candidate.
func (m *matcher) first(fits rule) {
	for _, a := range slices.Clone(m.open) {
		if ids := m.candidates(a, fits); len(ids) > 0 {
			m.assign(a, ids[0])
		}
	}
}

// unique pairs an account and an id only if neither fits another.
func (m *matcher) unique(fits rule) {
	for _, a := range slices.Clone(m.open) {
		ids := m.candidates(a, fits)
		rival := func(other Account) bool {
			return other.Name != a.Name && slices.Contains(m.candidates(other, fits), ids[0])
		}
		if len(ids) == 1 && !slices.ContainsFunc(m.open, rival) {
			m.assign(a, ids[0])
		}
	}
}

func (m *matcher) addFormerNames() {
	add := func(name string) {
		if id := m.history.ID(name); m.ids[name] == "" && m.taken[id] {
			m.ids[name] = id
		}
	}
	for _, r := range m.history {
		add(r.Name)
	}
	for id := range m.taken { // An id that the file states may be a name from before any record.
		add(id)
	}
}
