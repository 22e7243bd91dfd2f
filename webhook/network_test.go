package webhook

import (
	"testing"

	"github.com/stretchr/testify/require"
)

// CheckNetwork only reads the database, so nothing is sent to these URLs.
func TestCheckNetwork(t *testing.T) {
	t.Parallel()
	const local = "http://127.0.0.1:1/hook"
	for name, tt := range map[string]struct {
		url string
		// workers holds each worker's networks. Nil is an outdated worker, which does not count.
		workers []any
		want    error
	}{
		"Name":            {"https://orders.example.com/", []any{"{}"}, nil},
		"Allowed":         {local, []any{"{127.0.0.0/8}", "{127.0.0.1/32}"}, nil},
		"Forbidden":       {local, []any{"{}", "{127.0.0.2/32}"}, ErrForbiddenNetwork},
		"ForbiddenV6":     {"http://[::1]:1/", []any{"{127.0.0.0/8}"}, ErrForbiddenNetwork},
		"Localhost":       {"http://localhost:1/", []any{"{}"}, ErrForbiddenNetwork},
		"LocalhostV6":     {"http://localhost:1/", []any{"{::1/128}"}, nil},
		"NoWorker":        {local, nil, ErrUnconfirmedNetwork},
		"WorkersDisagree": {local, []any{"{}", "{127.0.0.0/8}"}, ErrUnconfirmedNetwork},
		"OutdatedWorker":  {local, []any{"{}", nil}, ErrForbiddenNetwork},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			w := newWorld(t)
			for _, networks := range tt.workers {
				w.exec(`
					INSERT INTO processes (process_id, program, version, host, accounts, defaults, document_store, webhook_networks, release)
					VALUES (gen_random_uuid(), 'worker', '', '', '{}', '', '', $1::text::inet[], '0.9.0')`, networks)
			}
			err := w.endpoints.CheckNetwork(t.Context(), tt.url)
			require.ErrorIs(t, err, tt.want)
			if tt.want != nil {
				require.Regexp(t, `Add (127.0.0.1/32|::1/128) to the workers' WAYBILL_WEBHOOK_NETWORKS`, err.Error())
			}
		})
	}
}
