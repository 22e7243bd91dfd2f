package docs

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// TestKafkaSnippet checks that the page shows the consumer that TestKafkaKilledWorkers runs.
func TestKafkaSnippet(t *testing.T) {
	t.Parallel()
	_, apply, found := strings.Cut(read(t, "../webhook/kafkaconsumer/main.go"), "\nfunc apply(")
	require.True(t, found)
	require.Contains(t, read(t, "integrators/kafka.md"), "```go\nfunc apply("+apply+"```\n")
}
