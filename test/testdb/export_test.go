package testdb

import (
	"errors"
	"testing"
)

// ServerURL returns the URL of the server that tests use.
var ServerURL = serverURL

// MakeAndDrop is what a test pays for its database.
func MakeAndDrop(t testing.TB) error {
	s := serverAt(serverURL(t))
	template, err := s.migrated(t.Context())
	if err != nil {
		return err
	}
	const name = "waybill_test_price"
	return errors.Join(s.copy(t.Context(), template, name), s.drop(t.Context(), name))
}
