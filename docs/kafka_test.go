package docs

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"waybill/test/testfile"
)

// TestKafkaSnippet checks that the page shows the consumer that TestKafkaKilledWorkers runs.
func TestKafkaSnippet(t *testing.T) {
	t.Parallel()
	_, apply, found := strings.Cut(testfile.Read(t, "../webhook/kafkaconsumer/main.go"), "\nfunc apply(")
	require.True(t, found)
	require.Contains(t, testfile.Read(t, "integrators/kafka.md"), "```go\nfunc apply("+apply+"```\n")
}
