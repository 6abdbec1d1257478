//go:build linux

package drills

import (
	"fmt"
	"strings"
	"sync/atomic"
	"time"

	"github.com/weirstream/weir/internal/launch"
	"github.com/weirstream/weir/internal/portblock"
)

const (
	copying  = nowhere + "INSERT INTO nowhere SELECT k FROM events"
	windowed = nowhere + `INSERT INTO nowhere SELECT COUNT(*) FROM TABLE(TUMBLE(TABLE events, DESCRIPTOR(ts), INTERVAL '4' SECOND))
		GROUP BY window_start, window_end`
)

var streamDrills = []drill{
	{"silent_partition", "WeirEventTimeStands", "split .*1 of .* has sent nothing", "start its producer", func(s *scene) func() {
		b := s.broker(2)
		b.send(1, 0)
		b.produce(0)
		s.submit(b.events("ts") + windowed)
		return func() { b.produce(1) }
	}},
	{"empty_partition", "WeirInputHoldsWatermark", "split .*1 of .* has sent no record", "idle-timeout", func(s *scene) func() {
		b := s.broker(2)
		b.produce(0)
		s.submit(b.events("ts") + windowed)
		return func() {
			s.submit("SET 'table.exec.source.idle-timeout' = '8 s';"+b.events("ts")+windowed, "--upgrade", s.name)
		}
	}},
	{"dead_producer", "WeirSourceIsSilent", "has read nothing for", "start the producer", func(s *scene) func() {
		b := s.broker(1)
		s.submit(b.events("ts") + copying)
		return func() { b.produce(0) }
	}},
	{"dead_broker", "WeirSourceIsUnreachable", "cannot reach the server of split", "start it", func(s *scene) func() {
		b := s.broker(1)
		s.submit(b.events("ts") + copying)
		s.awaitCheckpoints()
		b.process.Kill()
		return b.start
	}},
	{"future_timestamp", "WeirWatermarkIsInTheFuture", "has sent a timestamp .* in the future", "guard the watermark", func(s *scene) func() {
		b := s.broker(1)
		b.produce(0)
		s.submit(b.events("ts") + windowed)
		b.send(0, 1000*time.Hour)
		return func() {
			s.weir("cancel", s.name)
			s.submit(b.events("CASE WHEN ts > LOCALTIMESTAMP + INTERVAL '1' HOUR THEN CAST(NULL AS TIMESTAMP(3)) ELSE ts END") + windowed)
			s.awaitCheckpoints()
		}
	}},
	{"slow_clock", "WeirDropsLateRecords", "drops late records", "Correct the clock", func(s *scene) func() {
		b := s.broker(1)
		b.produce(0)
		s.submit(b.events("ts") + windowed)
		var behind atomic.Int64
		behind.Store(int64(time.Hour))
		s.trickle(func() { b.send(0, -time.Duration(behind.Load())) })
		return func() { behind.Store(0) }
	}},
	{"slow_target", "WeirJobLags", "is the bottleneck", "speed up its target", func(s *scene) func() {
		b, target := s.broker(1), s.postgres()
		must(s.t, b.write(0, strings.Repeat(event(0), 5000)))
		s.submit(b.events("ts") + target.slowTable() + "INSERT INTO slow SELECT k, k FROM events")
		return func() { target.exec("DROP TRIGGER delay ON slow") }
	}},
	{"busy_sink", "WeirStepIsAtItsLimit", "write slow is the bottleneck", "speed up its target", func(s *scene) func() {
		target := s.postgres()
		s.submit(strings.Replace(ticks, "second' = '1'", "second' = '20'", 1) + target.slowTable() + "INSERT INTO slow SELECT k, k FROM ticks")
		return func() { target.exec("DROP TRIGGER delay ON slow") }
	}},
	{"hot_key", "WeirKeyIsHot", `is the bottleneck.* Key \S*0\S* has \d+%`, "filter it out", func(s *scene) func() {
		script := "SET 'parallelism.default' = '2';" + s.postgres().slowTable() + `CREATE TEMPORARY TABLE visits (r BIGINT, at_time AS PROCTIME())
			WITH ('connector' = 'datagen', 'rows-per-second' = '40', 'fields.r.min' = '-200', 'fields.r.max' = '9');
			INSERT INTO slow SELECT k, COUNT(*) OVER (PARTITION BY k ORDER BY at_time) FROM (SELECT GREATEST(r, 0) AS k, at_time FROM visits)`
		s.submit(script)
		return func() { s.submit(script+" WHERE k <> 0", "--upgrade", s.name) }
	}},
}

// slowTable creates and declares a table that takes ten rows a second from each connection, without using CPU.
func (d database) slowTable() string {
	d.exec("CREATE TABLE slow (k bigint, n bigint)", fmt.Sprintf(delay, 0.1),
		"CREATE TRIGGER delay BEFORE INSERT ON slow FOR EACH ROW EXECUTE FUNCTION delay()")
	return fmt.Sprintf(`CREATE TEMPORARY TABLE slow (k BIGINT, n BIGINT) WITH ('connector' = 'jdbc', 'url' = 'jdbc:postgresql://%s/postgres',
		'table-name' = 'slow', 'username' = 'app', 'password' = 'made-up-word', 'sink.buffer-flush.max-rows' = '2');`, d.Address)
}

// broker is Weir's embedded Kafka broker, with the topic events.
type broker struct {
	scene      *scene
	address    string
	partitions int
	process    *launch.Process
}

func (s *scene) broker(partitions int) *broker {
	b := &broker{scene: s, address: portblock.Address(portblock.For(s.t)), partitions: partitions}
	b.start()
	return b
}

// start also writes one record to the first partition.
func (b *broker) start() {
	s := b.scene
	b.process = s.spawn(s.t, s.name, s.command("kafka", "--address", b.address, "--dir", s.home+"/kafka", "--partitions",
		fmt.Sprint(b.partitions)))
	eventually(s.t, "the broker takes a record", func() error { return b.write(0, event(0)) })
}

func (b *broker) write(partition int, lines string) error {
	_, err := run(launch.Command{Args: []string{"kcat", "-P", "-b", b.address, "-t", "events", "-p", fmt.Sprint(partition)}}, lines)
	return err
}

// event is a record whose time is some way ahead of the clock.
func event(ahead time.Duration) string {
	return fmt.Sprintf(`{"k": 1, "ts": %q}`+"\n", time.Now().Add(ahead).UTC().Format(time.DateTime))
}

func (b *broker) send(partition int, ahead time.Duration) {
	if err := b.write(partition, event(ahead)); err != nil {
		b.scene.t.Error(err)
	}
}

func (b *broker) produce(partition int) { b.scene.trickle(func() { b.send(partition, 0) }) }

// events declares the topic.
func (b *broker) events(watermark string) string {
	return fmt.Sprintf(`CREATE TEMPORARY TABLE events (k BIGINT, ts TIMESTAMP(3), WATERMARK FOR ts AS %s) WITH ('connector' = 'kafka',
		'topic' = 'events', 'properties.bootstrap.servers' = '%s', 'format' = 'json', 'scan.startup.mode' = 'earliest-offset');`,
		watermark, b.address)
}
