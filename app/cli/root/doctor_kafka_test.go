package root

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	"github.com/twmb/franz-go/pkg/kfake"
	"github.com/twmb/franz-go/pkg/kmsg"

	"waybill/test/kafkarig"
	"waybill/test/testdb"
)

func TestDoctorChecksKafka(t *testing.T) {
	t.Parallel()
	fake := kafkarig.NewFake(t, kfake.EnableSASL(), kfake.EnableACLs(), kfake.Superuser("SCRAM-SHA-512", "waybill", "s3cret"),
		kfake.User("SCRAM-SHA-512", "reader", "s3cret", kfake.ACL{
			Resource: kmsg.ACLResourceTypeTopic, Name: "safe", Pattern: kmsg.ACLResourcePatternTypeLiteral, Operation: kmsg.ACLOperationRead, Allow: true,
		}))
	for topic, config := range map[string]map[string]string{
		"safe":   {"min.insync.replicas": "2"},
		"weak":   {"min.insync.replicas": "1", "cleanup.policy": "compact"},
		"strict": {"min.insync.replicas": "4"},
	} {
		require.NoError(t, fake.Cluster.CreateTopic(topic, 1, config))
	}
	env := map[string]string{"DATABASE_URL": testdb.URL(t)}
	run := func(args ...string) string {
		var out strings.Builder
		Run(t.Context(), args, func(name string) string { return env[name] }, &out, &out)
		return out.String()
	}
	require.NotContains(t, run("doctor"), "kafka")

	run("keys", "create", "--caller=shop", "--scopes=labels:read")
	for _, topic := range []string{"safe", "weak", "strict", "typo"} {
		require.Contains(t, run("webhooks", "create", "--caller=shop", "--kafka-topic", topic), "Endpoint ")
	}
	require.Contains(t, run("doctor"), "FAIL  kafka: topic safe has an endpoint, but WAYBILL_KAFKA_BROKERS is not set")
	env["WAYBILL_KAFKA_BROKERS"], env["WAYBILL_KAFKA_SASL"] = strings.Join(fake.Brokers, ","), "scram-sha-512"
	require.Contains(t, run("doctor"), "FAIL  kafka: WAYBILL_KAFKA_SASL requires")
	env["WAYBILL_KAFKA_USERNAME"], env["WAYBILL_KAFKA_PASSWORD"] = "waybill", "wrong"
	require.Contains(t, run("doctor"), "FAIL  kafka brokers")

	env["WAYBILL_KAFKA_PASSWORD"] = "s3cret"
	out := run("doctor")
	for _, want := range []string{
		"ok    kafka brokers\nok    kafka topic safe\nok    publishing to kafka topic safe\nok    kafka topic weak\n",
		"warn  kafka topic weak: a single replica can acknowledge",
		"warn  kafka topic weak: the topic is compacted",
		"FAIL  kafka topic strict: a partition has 3 in-sync replicas, and min.insync.replicas is 4",
		"FAIL  kafka topic typo: UNKNOWN_TOPIC_OR_PARTITION",
	} {
		require.Contains(t, out, want)
	}
	require.Nil(t, fake.Cluster.TopicInfo("typo"))
	require.Zero(t, fake.Cluster.PartitionInfo("safe", 0).HighWatermark)

	env["WAYBILL_KAFKA_USERNAME"] = "reader"
	require.Contains(t, run("doctor"), "FAIL  kafka topic safe: the user may not write to it")
}
