package order

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"waybill/outbox/accountstate"
	"waybill/outbox/problem"
	"waybill/outbox/revise"
	"waybill/storage/accountid"
	"waybill/storage/audit"
)

// Account is the state of an account. Its Carrier is its id, which differs from its name after a rename.
type Account struct {
	accountstate.Status

	// Currency is empty if the service has no configuration.
	Name, Currency string
	// Spend is the day's spend. Only [Service.Accounts] sets it.
	Spend accountstate.Spend
}

// Pause identifies the current pause, and is empty if there is none.
func (a Account) Pause() string {
	if a.PausedBy == "" || a.Since == nil {
		return ""
	}
	return strconv.FormatInt(a.Since.UnixMicro(), 10)
}

// AccountRecords are the further reads about accounts. They take and return ids.
type AccountRecords interface {
	Names(ctx context.Context) (accountid.History, error)
	Removed(ctx context.Context) ([]accountstate.Removed, error)
	SpendToday(ctx context.Context) (map[string]accountstate.Spend, error)
	Risks(ctx context.Context, period time.Duration) ([]accountstate.Risk, error)
	UnreadableResponses(ctx context.Context, id string, limit int) ([]accountstate.Unreadable, error)
}

// AccountRecords returns the further reads about accounts.
func (s *Service) AccountRecords() AccountRecords { return s.Outbox.Accounts }

// Accounts lists the configured accounts. One that no worker has registered yet is active. Without a configuration,
// it lists those that workers have registered.
func (s *Service) Accounts(ctx context.Context) ([]Account, error) {
	all, _, listErr := s.accounts(ctx)
	spend, err := s.Outbox.Accounts.SpendToday(ctx)
	for i, a := range all {
		all[i].Spend = spend[a.Carrier]
	}
	return all, cmp.Or(listErr, err)
}

// Availabilities returns, by name, whether each account that a caller may use sells.
func (s *Service) Availabilities(ctx context.Context, callerID string) (map[string]accountstate.Availability, error) {
	stored, err := s.Outbox.Accounts.Availabilities(ctx)
	all := map[string]accountstate.Availability{}
	for _, name := range s.Carriers.For(callerID).Names() {
		all[name] = accountstate.Availability{Carrier: s.Carriers.ID(name), State: accountstate.Active}
		if i := slices.IndexFunc(stored, func(a accountstate.Availability) bool { return a.Carrier == all[name].Carrier }); i >= 0 {
			all[name] = stored[i]
		}
	}
	return all, err
}

// accounts also returns the function that finds the id for a current or former name.
func (s *Service) accounts(ctx context.Context) (all []Account, idOf func(name string) string, err error) {
	stored, err := s.Outbox.Accounts.List(ctx)
	if s.Carriers == nil {
		names, namesErr := s.Outbox.Accounts.Names(ctx)
		for _, status := range stored {
			all = append(all, Account{Status: status, Name: names.Name(status.Carrier)})
		}
		return all, names.ID, cmp.Or(err, namesErr)
	}
	for _, name := range s.Carriers.Names() {
		status := accountstate.Status{Carrier: s.Carriers.ID(name), State: accountstate.Active, LimitTimeZone: s.Carriers.Settings(name).SpendTimeZone}
		if i := slices.IndexFunc(stored, func(s accountstate.Status) bool { return s.Carrier == status.Carrier }); i >= 0 {
			status = stored[i]
		}
		all = append(all, Account{Status: status, Name: name, Currency: s.Carriers.Limits(name).Currency})
	}
	return all, s.Carriers.ID, err
}

// Account returns the account that has or had the name. It refuses any other name, so that a typing error cannot look
// like a successful pause.
func (s *Service) Account(ctx context.Context, name string) (Account, error) {
	all, idOf, err := s.accounts(ctx)
	if err != nil {
		return Account{}, fmt.Errorf("listing accounts: %w", err)
	}
	var names []string
	for _, a := range all {
		if a.Carrier == idOf(name) {
			return a, nil
		}
		names = append(names, a.Name)
	}
	if s.Carriers == nil {
		return Account{}, fmt.Errorf(`no worker has started with an account named %q: see "waybill accounts list"`, name)
	}
	return Account{}, problem.Refuse(problem.NotFound, "Account not found. Configured accounts: "+strings.Join(names, ", ")+".")
}

// PauseChange is a request to pause or resume an account.
type PauseChange struct {
	Account string
	// On pauses the account. Otherwise its pause, fault or outage is cleared.
	On         bool
	Actor, Why string
	// Seen, if set, is the [Account.Pause] that the user saw. It keeps an old page from lifting a later pause.
	Seen *string
}

// SetPause pauses or resumes an account, and returns its id. The error is [revise.ErrRevised] if Seen is out of date.
func (s *Service) SetPause(ctx context.Context, c PauseChange) (id string, err error) {
	a, err := s.Account(ctx, c.Account)
	switch err = cmp.Or(audit.CheckReason(c.Why), err); {
	case err != nil:
		return "", err
	case c.Seen != nil && *c.Seen != a.Pause():
		return "", revise.ErrRevised
	case c.On:
		return a.Carrier, s.Outbox.Accounts.Pause(ctx, a.Carrier, c.Actor, c.Why)
	}
	return a.Carrier, s.Outbox.Accounts.Resume(ctx, a.Carrier, c.Actor, c.Why)
}
