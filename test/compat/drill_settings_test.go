//go:build compat

package compat

import "testing"

func drillChangeBucket(t *testing.T, s *site)  {}
func drillRenameAccount(t *testing.T, s *site) {}
