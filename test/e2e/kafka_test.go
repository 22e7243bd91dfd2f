package e2e

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"waybill/simulator"
	"waybill/test/kafkarig"
	"waybill/test/rig"
	"waybill/test/testdb"
)

const countDelivered = `SELECT count(*) FROM webhook_deliveries WHERE state = 'delivered'`

// newKafkaStack returns a stack with an API and a Kafka endpoint, and the endpoint's id.
func newKafkaStack(t *testing.T, topic kafkarig.Topic) (*stack, string) {
	t.Helper()
	s := newStack(t, startCarrier(t, simulator.Faults{}, hooks{}), settings{})
	require.Empty(t, s.operate("webhooks", "create", "--caller", "fulfilment", "--kafka-topic", topic.Name), "there is no secret")
	s.startAPI()
	return s, strings.Fields(strings.Split(s.operate("webhooks", "list"), "\n")[1])[0]
}

// TestKafkaKilledWorkers kills workers after the broker's acknowledgement and before their commit. The topic
// then has duplicates, and the manual's consumer applies each event once.
func TestKafkaKilledWorkers(t *testing.T) {
	t.Parallel()
	const orders, kills = 40, 2
	topic := kafkarig.New(t)
	s, endpoint := newKafkaStack(t, topic)
	s.startWorker() // It buys, but has no brokers.
	require.NoError(t, s.submitAll(1, orders+1))
	require.Equal(t, ended{purchased: orders}, requireTruth(s))
	s.exec(`
		CREATE FUNCTION stall() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN PERFORM pg_sleep(300); RETURN NULL; END $$;
		CREATE TRIGGER stall AFTER UPDATE ON webhook_deliveries FOR EACH ROW WHEN (NEW.state = 'delivered') EXECUTE FUNCTION stall()`)
	const stalled = ` FROM pg_stat_activity WHERE datname = current_database() AND wait_event = 'PgSleep'`
	for range kills {
		worker := s.startWorkerWith(topic.Env())
		s.awaitCount(1, `SELECT count(*)`+stalled)
		worker.Kill()
		s.exec(`SELECT pg_terminate_backend(pid)` + stalled)
		s.exec(`UPDATE webhook_deliveries SET next_at = now()`) // The dead worker's lease expires.
	}
	s.exec(`DROP TRIGGER stall ON webhook_deliveries`)
	s.startWorkerWith(topic.Env())
	s.awaitCount(orders, countDelivered)
	require.Len(t, topic.Records(), (kills+1)*orders)

	// After a restore, the same labels are announced under new event ids.
	s.exec(`UPDATE webhook_deliveries SET event_id = gen_random_uuid()`)
	s.operate("webhooks", "redeliver", endpoint, "--since=2000-01-01T00:00:00Z", "--delivered", "--actor=ada")
	s.awaitCount(orders, countDelivered)
	const copies = (kills + 2) * orders
	require.Len(t, topic.Records(), copies)

	url := testdb.Empty(t)
	consumer := start(t, []string{
		"KAFKA_BROKERS=" + strings.Join(topic.Brokers, ","), "KAFKA_TOPIC=" + topic.Name, "CONSUMER_DATABASE_URL=" + url,
	}, "kafkaconsumer")
	rig.Await(t, "the consumer reads every copy", func() bool {
		return strings.Count(consumer.log(), "read partition") >= copies
	})
	var parcels, cents int
	require.NoError(t, testdb.Pool(t, url).QueryRow(t.Context(), `SELECT count(*), sum(cents) FROM parcel_costs`).Scan(&parcels, &cents))
	require.Equal(t, orders, parcels)
	require.Positive(t, cents)
	require.Equal(t, s.count(`SELECT sum(cost_cents) FROM labels`), cents)
}

// TestKafkaOutage checks that a worker starts, buys and stops while the brokers hang, and that the events arrive
// once afterwards although acknowledgements are lost.
func TestKafkaOutage(t *testing.T) {
	t.Parallel()
	const orders = 20
	fake := kafkarig.NewFake(t)
	s, _ := newKafkaStack(t, fake.Topic)
	fake.Hung.Store(true)
	worker := s.startWorkerWith(fake.Env())
	require.NoError(t, s.submitAll(1, orders+1))
	require.Equal(t, ended{purchased: orders}, requireTruth(s))
	worker.terminate()
	require.NotContains(t, worker.log(), fake.Brokers[0])
	require.Zero(t, s.count(countDelivered))

	fake.Hung.Store(false)
	fake.DropAcks.Store(4)
	s.startWorkerWith(fake.Env())
	s.startWorkerWith(fake.Env())
	s.awaitCount(orders, countDelivered)
	require.Zero(t, fake.DropAcks.Load())
	require.Equal(t, orders, fake.Stored())
}

func TestKafkaCommands(t *testing.T) {
	t.Parallel()
	topic := kafkarig.New(t)
	s, id := newKafkaStack(t, topic)
	refused := func(says string, args ...string) {
		t.Helper()
		cmd := command(t, s.env, "api", append([]string{"webhooks"}, args...)...)
		out, err := cmd.CombinedOutput()
		require.Error(t, err)
		require.Contains(t, string(out), says)
	}
	refused("a Kafka topic's name", "create", "--caller", "fulfilment", "--kafka-topic", "label events")
	refused("can't be used together", "create", "--caller", "fulfilment", "--kafka-topic", "a", "--url", "http://127.0.0.1:1/")
	refused("has no signing secret", "rotate", id)
	s.startWorker()
	refused("WAYBILL_KAFKA_BROKERS", "test", id, "--wait", "3s")

	s.startWorkerWith(topic.Env())
	require.Contains(t, s.operate("webhooks", "test", id), "accepted after")
	require.Contains(t, s.operate("webhooks", "list"), "kafka:"+topic.Name)
	require.Regexp(t, ` test +- .* delivered +1 +accepted`, s.operate("webhooks", "log", id))

	s.operate("webhooks", "create", "--caller", "fulfilment", "--kafka-topic", topic.Name+"-missing")
	missing := strings.Fields(strings.Split(s.operate("webhooks", "list"), "\n")[2])[0]
	refused("refused (UNKNOWN_TOPIC_OR_PARTITION)", "test", missing)
}
