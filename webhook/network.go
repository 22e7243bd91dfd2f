package webhook

import (
	"context"
	"errors"
	"fmt"
	"net/netip"
	"net/url"
	"slices"

	"github.com/jackc/pgx/v5"
)

var (
	// ErrForbiddenNetwork means that no running worker is allowed to call an endpoint's address.
	ErrForbiddenNetwork = errors.New("no running worker may call it")

	// ErrUnconfirmedNetwork means that an endpoint's address is private, and that some workers may be
	// unable to call it: none is running, they disagree, or they do not report their networks.
	ErrUnconfirmedNetwork = errors.New("not every worker is known to allow it")
)

// CheckNetwork reports whether the running workers may call an endpoint's URL. It returns
// [ErrForbiddenNetwork] or [ErrUnconfirmedNetwork] with the remedy. It judges only IP addresses and
// localhost, because a worker may resolve any other name differently. It connects to nothing but the database.
func (s *Endpoints) CheckNetwork(ctx context.Context, address string) error {
	addrs := literalAddresses(address)
	if len(addrs) == 0 || allows(nil, addrs) {
		return nil
	}
	rows, _ := s.db.Query(ctx, `SELECT webhook_networks FROM live_processes WHERE program = 'worker'`)
	workers, err := pgx.CollectRows(rows, pgx.RowTo[[]netip.Prefix])
	if err != nil {
		return fmt.Errorf("reading the workers' networks: %w", err)
	}
	allowing := 0
	for _, networks := range workers {
		if allows(networks, addrs) {
			allowing++
		}
	}
	verdict := ErrUnconfirmedNetwork
	switch {
	case len(workers) == 0:
	case allowing == len(workers):
		return nil
	case allowing == 0:
		verdict = ErrForbiddenNetwork
	}
	return fmt.Errorf("the address %s is not public, and %w. Add %s to the workers' WAYBILL_WEBHOOK_NETWORKS and restart them",
		addrs[0], verdict, netip.PrefixFrom(addrs[0], addrs[0].BitLen()))
}

// literalAddresses returns the addresses of a URL that are known without asking DNS.
func literalAddresses(address string) []netip.Addr {
	u, err := url.Parse(address)
	if err != nil {
		return nil
	}
	if u.Hostname() == "localhost" {
		return []netip.Addr{netip.AddrFrom4([4]byte{127, 0, 0, 1}), netip.IPv6Loopback()}
	}
	if addr, err := netip.ParseAddr(u.Hostname()); err == nil {
		return []netip.Addr{addr.Unmap().WithZone("")}
	}
	return nil
}

// allows reports whether a worker with these networks may dial any of the addresses.
func allows(networks []netip.Prefix, addrs []netip.Addr) bool {
	guard := newGuard(networks)
	return slices.ContainsFunc(addrs, func(addr netip.Addr) bool {
		network := "tcp6"
		if addr.Is4() {
			network = "tcp4"
		}
		return guard(network, netip.AddrPortFrom(addr, 443).String(), nil) == nil
	})
}
