package rabbitmq_test

import (
	"slices"
	"strings"
	"testing"

	amqp "github.com/rabbitmq/amqp091-go"

	"github.com/weirstream/weir/connectors/connectortest"
	"github.com/weirstream/weir/connectors/format"
	"github.com/weirstream/weir/connectors/rabbitmq"
	_ "github.com/weirstream/weir/connectors/rabbitmq/table"
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/internal/testing/wait"
	st "github.com/weirstream/weir/sql/storetest"
)

func testOutsideChanges(t *testing.T, s *server) {
	on := func(test func(*testing.T, *server)) connectortest.Answer {
		return connectortest.Tested(func(t *testing.T) { test(t, s) })
	}
	connectortest.VerifyOutsideChanges(t, connectortest.OutsideChanges{
		Silence:        on(testSilence),
		EmptyListing:   connectortest.Untested("a source reads one queue or stream, and lists nothing"),
		SchemaChange:   connectortest.Untested("messages have no schema; one that the format cannot read is a bad record"),
		Recreation:     on(testRecreatedStream),
		Reorganization: on(testStreamLoss),
		LongOutage:     on(testDeliveryLimit),
		Limit:          on(testLimit),
		BatchMode:      on(testBatchMode),
	})
}

func testSilence(t *testing.T, s *server) {
	link := connectortest.NewLink(t, s.Address)
	c := reading{Broker: brokerAt(link.Addr().String() + "?heartbeat=2"), Queue: s.queue(t, "classic", nil)}
	r, w := open(t, c, nil), writer(t, writing{Broker: c.Broker, Queue: c.Queue})
	must(t, write(w, "before"))
	equal(t, r.read(1), []string{"before"})
	link.Silence()
	must(t, write(w, "after"))
	equal(t, r.read(1), []string{"after"})
}

func testRecreatedStream(t *testing.T, s *server) {
	c := reading{Broker: brokerAt(s.Address), Stream: s.queue(t, "stream", nil)}
	s.put(t, c.Stream, "a")
	r := open(t, c, nil)
	r.read(1)
	position := r.split.Position()
	r.close()
	s.remove(t, c.Stream)
	s.declare(t, c.Stream, "stream", nil)
	s.put(t, c.Stream, "x", "y")
	_, err := open(t, c, position).try(1)
	wantError(t, err, true, "another message at offset 0")
}

// restart reads a message in one attempt after another, and never acknowledges it. It returns the attempt that has
// failed.
func restart(t *testing.T, c reading, attempts int) (failed int, err error) {
	for n := 1; n <= attempts; n++ {
		r := openAttempt(t, c, nil, flow.Attempt(n))
		_, err := r.try(1)
		if r.close(); err != nil {
			return n, err
		}
	}
	return 0, nil
}

// A job restarts again and again because its sink is down.
func testDeliveryLimit(t *testing.T, s *server) {
	for _, c := range []struct {
		args          amqp.Table
		option, fails int
	}{
		{nil, 0, 16},
		{amqp.Table{"x-delivery-limit": 4, "x-max-length": 9, "x-dead-letter-exchange": "amq.topic"}, 0, 4},
		{nil, 8, 7},
	} {
		config := reading{Broker: brokerAt(s.Address), Queue: s.queue(t, "quorum", c.args), DeliveryLimit: c.option}
		s.put(t, config.Queue, "kept")
		failed, err := restart(t, config, 25)
		if wantError(t, err, true, "delivery limit"); failed != c.fails {
			t.Errorf("%+v: attempt %d fails", c, failed)
		}
		equal(t, open(t, config, nil).read(1), []string{"kept"})
	}
	config := reading{Broker: brokerAt(s.Address), Queue: "unlimited", Create: rabbitmq.Quorum}
	open(t, config, nil).close()
	s.put(t, config.Queue, "kept")
	_, err := restart(t, config, 25)
	must(t, err)
}

func (s *server) table(options string) string {
	return `CREATE TABLE t (v STRING) WITH ('connector' = 'rabbitmq', 'uri' = 'amqp://` + s.Address + `', 'format' = 'raw', ` + options + `);`
}

// left takes the messages of a queue, once n are ready.
func (s *server) left(t *testing.T, queue string, n int) (got []string) {
	wait.Until(t, "the messages to return", func() bool { got = append(got, s.Drain(t, queue)...); return len(got) >= n })
	return distinct(got)
}

func testLimit(t *testing.T, s *server) {
	queue := s.queue(t, "classic", nil)
	s.put(t, queue, numbers(0, 300)...)
	table := "SET 'execution.checkpointing.interval' = '50 ms';" + s.table(`'queue' = '`+queue+`', 'scan.consumers' = '2'`)
	st.Equal(t, st.Select(t, table, "v", "(SELECT * FROM t LIMIT 3)"), "0", "1", "2")
	equal(t, s.left(t, queue, 300), distinct(numbers(0, 300)))

	// Behind a filter the limit does not end the query. Checkpoints still acknowledge nothing.
	s.put(t, queue, numbers(0, 5)...)
	r := open(t, reading{Broker: brokerAt(s.Address), Queue: queue, Browse: true}, nil)
	r.read(5)
	r.complete(r.split.Position())
	r.close()
	equal(t, s.left(t, queue, 5), numbers(0, 5))
}

func testBatchMode(t *testing.T, s *server) {
	const batch = "SET 'execution.runtime-mode' = 'batch';"
	log := s.queue(t, "stream", nil)
	s.put(t, log, numbers(0, 50)...)
	bounded := s.table(`'stream' = '` + log + `', 'scan.bounded.mode' = 'latest-offset', 'scan.prefetch-count' = '10'`)
	st.Equal(t, st.Select(t, batch+bounded, "COUNT(DISTINCT v)", "t"), "50")
	queue := s.table(`'queue' = '` + s.queue(t, "classic", nil) + `'`)
	for _, from := range []string{
		"(SELECT * FROM t LIMIT 2)",
		"(SELECT MAX(v) AS v FROM t)",
		"(SELECT v FROM t EXCEPT SELECT 'a')",
		"(SELECT v FROM (SELECT v, ROW_NUMBER() OVER (PARTITION BY v ORDER BY v) AS n FROM t) WHERE n = 1)",
		"(SELECT MAX(v) OVER (PARTITION BY v) AS v FROM t)",
	} {
		_, err := st.TrySelect(t, batch+queue, "v", from)
		st.Fails(t, err, "a queue has no end")
	}
}

// A device publishes equal messages with one ID. Each that was read and not acknowledged is dropped once, and no
// others.
func testEqualMessages(t *testing.T, s *server) {
	for _, kind := range []string{"classic", "quorum"} {
		c := reading{Broker: brokerAt(s.Address), Queue: s.queue(t, kind, nil), Format: format.Text()}
		same := func(_ *string, m *rabbitmq.Message) error {
			m.ID, m.Body = "gate-7", []byte("same")
			return nil
		}
		w, err := rabbitmq.Sink(writing{Broker: c.Broker, Queue: c.Queue, Encode: same}).Writer(writerContext(), nil)
		must(t, err)
		must(t, write(w, numbers(0, 6)...))
		must(t, w.Close())
		s.put(t, c.Queue, "last")
		other := open(t, c, nil) // gives all of them back
		other.read(7)
		other.close()

		r := open(t, c, nil)
		r.read(2)
		r.complete(r.split.Position())
		wait.Until(t, "the acknowledgement", func() bool { return !strings.Contains(string(r.split.Position()), `"seen"`) })
		r.read(1)
		position := r.split.Position()
		r.close()
		equal(t, open(t, c, position).read(4), append(slices.Repeat([]string{"same"}, 3), "last"))
	}
}
