// Package docs checks the manual against the source.
package docs

import (
	"testing"

	"waybill/test"
)

func TestMain(m *testing.M) { test.Main(m) }
