//go:build kcat

package e2e

import (
	"fmt"
	"os/exec"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	"github.com/tidwall/gjson"

	"waybill/test/kafkarig"
)

// TestKafkaReadByKcat reads the events with librdkafka, and compares their partitions with those of its
// Java-compatible partitioner.
func TestKafkaReadByKcat(t *testing.T) {
	t.Parallel()
	const orders = 30
	topic := kafkarig.New(t)
	s, _ := newKafkaStack(t, topic)
	s.startWorkerWith(topic.Env())
	require.NoError(t, s.submitAll(1, orders+1))
	s.awaitCount(orders, countDelivered)
	kcat := func(input string, args ...string) []string {
		cmd := exec.CommandContext(t.Context(), "kcat", append([]string{"-q", "-b", strings.Join(topic.Brokers, ","), "-t", topic.Name}, args...)...)
		var stderr strings.Builder
		cmd.Stdin, cmd.Stderr = strings.NewReader(input), &stderr
		out, err := cmd.Output()
		require.NoError(t, err, stderr.String())
		return strings.Split(strings.TrimSpace(string(out)), "\n")
	}

	lines := kcat("", "-C", "-e", "-X", "check.crcs=true", "-f", `%k %h %s\n`)
	require.Len(t, lines, orders)
	var probes strings.Builder
	for _, line := range lines {
		fields := strings.SplitN(line, " ", 3)
		key, headers, event := fields[0], fields[1], gjson.Parse(fields[2])
		require.Equal(t, event.Get("data.order_id").String()+"/1", key)
		require.Regexp(t, `^ce_specversion=1\.0,ce_id=[0-9a-f-]{36},ce_source=/waybill/fulfilment,ce_type=intent\.purchased,`, headers)
		require.Contains(t, s.labels(), event.Get("data.label_id").String())
		fmt.Fprintln(&probes, key+"=probe")
	}

	kcat(probes.String(), "-P", "-K", "=", "-X", "partitioner=murmur2_random")
	placed := map[string]int{}
	for _, line := range kcat("", "-C", "-e", "-f", `%k in %p\n`) {
		placed[line]++
	}
	require.Len(t, placed, orders)
	for place, n := range placed {
		require.Equal(t, 2, n, "%s: the event and kcat's record share a partition", place)
	}
}
