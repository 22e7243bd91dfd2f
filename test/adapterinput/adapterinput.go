// Package adapterinput tests how an adapter validates and encodes its input. Each adapter supplies its own cases.
package adapterinput

import (
	"testing"

	"github.com/stretchr/testify/require"

	"waybill/carrier"
	"waybill/carrier/carriertest"
)

// Open creates an adapter from a configuration that must be valid, and closes the adapter when the test ends.
func Open[C any, A interface{ Close() }](t *testing.T, newAdapter func(C) (A, error), cfg C) A {
	t.Helper()
	adapter, err := newAdapter(cfg)
	require.NoError(t, err)
	t.Cleanup(adapter.Close)
	return adapter
}

// A Check changes a valid shipment, and lists the JSON pointers of the fields that are then invalid.
type Check = struct {
	Change   func(*carrier.Shipment)
	Pointers []string
}

// RunChecks applies each case to a copy of valid, which must have dimensions.
func RunChecks(t *testing.T, adapter carrier.Carrier, valid carrier.Shipment, cases map[string]Check) {
	for name, tt := range cases {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			s := valid
			s.Dimensions = new(*valid.Dimensions)
			tt.Change(&s)
			carriertest.RequirePointers(t, tt.Pointers, adapter.Check(s))
		})
	}
}

// A BadConfig breaks a valid configuration, and gives part of the expected error.
type BadConfig[C any] = struct {
	Change func(*C)
	Error  string
}

// RunBadConfigs checks that newAdapter accepts valid, and refuses each case without revealing the secret "hunter2".
func RunBadConfigs[C, A any](t *testing.T, newAdapter func(C) (A, error), valid func() C, cases map[string]BadConfig[C]) {
	_, err := newAdapter(valid())
	require.NoError(t, err)
	for name, tt := range cases {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			cfg := valid()
			tt.Change(&cfg)
			_, err := newAdapter(cfg)
			require.ErrorContains(t, err, tt.Error)
			require.NotContains(t, err.Error(), "hunter2")
		})
	}
}
