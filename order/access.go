package order

import (
	"context"
	"fmt"

	"waybill/carrier/catalog"
	"waybill/outbox/manifest"
	"waybill/outbox/query"
)

// A new order or quote sees only the accounts that its caller may use. Replays, reads, filters and voids use the whole
// catalog, because they concern only the caller's own orders and must outlast its access.

// with returns the service with a caller's view of the catalog.
func (s *Service) with(view *catalog.Catalog) *Service {
	narrowed := *s
	narrowed.Carriers = view
	return &narrowed
}

// viewWithFormer returns a caller's view of the catalog, extended by those of the named accounts at which the caller
// has an order. It serves to finish earlier orders, and must not be used to buy.
func (s *Service) viewWithFormer(ctx context.Context, callerID string, names ...string) (*catalog.Catalog, error) {
	view := s.Carriers.For(callerID)
	var former []string
	for _, name := range names {
		if _, visible := view.Carrier(name); visible || s.Carriers.Callers(name) == nil {
			continue
		}
		id := s.Carriers.ID(name)
		orders, _, err := s.Outbox.Intents(ctx, callerID, query.IntentFilter{Carrier: id, AnyShop: true}, query.Page{Limit: 1})
		if err != nil {
			return nil, fmt.Errorf("looking for the caller's earlier orders: %w", err)
		}
		if len(orders) > 0 {
			former = append(former, id)
		}
	}
	return s.Carriers.For(callerID, former...), nil
}

// ManifestsAt is [Service.Manifests] for a request that may name an account. A caller that has lost its access to the
// account can still hand over the labels that it has bought there.
func (s *Service) ManifestsAt(ctx context.Context, scope query.Scope, account string) (*manifest.Service, error) {
	if scope.All || account == "" {
		return s.Manifests(), nil
	}
	view, err := s.viewWithFormer(ctx, scope.CallerID, account)
	if err != nil {
		return nil, err
	}
	return s.with(view).Manifests(), nil
}
