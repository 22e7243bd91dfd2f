package records

import (
	"context"
)

// CanAdminister reports whether the database role may create API keys and webhook endpoints.
func (s Store) CanAdminister(ctx context.Context) (allowed bool, err error) {
	err = s.DB.QueryRow(ctx, `
		SELECT has_table_privilege('api_keys', 'INSERT') AND has_table_privilege('webhook_endpoints', 'INSERT')`).Scan(&allowed)
	return allowed, err
}

// Callers returns the names of all callers. Those that have a key with a labels scope come first.
func (s Store) Callers(ctx context.Context) (names []string, err error) {
	err = s.DB.QueryRow(ctx, `
		SELECT array_agg(caller_id ORDER BY caller_id NOT IN (
			SELECT caller_id FROM api_keys WHERE scopes && '{labels:write,labels:read}'
		), caller_id)
		FROM callers`).Scan(&names)
	return names, err
}
