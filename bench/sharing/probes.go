package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/jackc/pgx/v5/pgconn"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/weirstream/weir/bench/internal/harness"
	"github.com/weirstream/weir/connectors/kafka/embedded"
	"github.com/weirstream/weir/internal/portblock"
)

const (
	// probeEvery is the time between two rows, and between two look-ups. It is no divisor of Go's time slice.
	probeEvery = 7 * time.Millisecond
	// lostAfter is how long after a measurement its last row must have come back.
	lostAfter = 30 * time.Second

	// smallScript deduplicates a topic, so that each row passes an exchange and keyed state.
	smallScript = `CREATE TABLE pings (sent BIGINT, p AS PROCTIME()) WITH (%[1]s, 'topic' = 'pings', 'scan.startup.mode' = 'earliest-offset');
CREATE TABLE pongs (sent BIGINT) WITH (%[1]s, 'topic' = 'pongs', 'properties.linger.ms' = '0');
INSERT INTO pongs SELECT sent FROM (SELECT sent, ROW_NUMBER() OVER (PARTITION BY sent ORDER BY p) AS n FROM pings) WHERE n = 1`
	trickleTable = `CREATE TABLE trickle (k BIGINT) WITH ('connector' = 'datagen', 'rows-per-second' = '100',
	'fields.k.min' = '1', 'fields.k.max' = '10')`
	totalsTable = `CREATE MATERIALIZED TABLE totals FRESHNESS = INTERVAL '1' SECOND AS SELECT k, COUNT(*) AS n FROM trickle GROUP BY k`
)

// probes are a small job between two topics of a broker in this process, a materialized table, and their clients.
type probes struct {
	node    *node
	job     string
	kafka   *kgo.Client
	sql     *pgconn.PgConn
	began   time.Time
	closers []func()
}

// latencies are in seconds: the 99th percentiles of rows and look-ups, and the median of the small job's checkpoints.
type latencies struct{ row, lookup, checkpoint float64 }

func openProbes(ctx context.Context, n *node) (*probes, error) {
	p := &probes{node: n, began: time.Now()}
	if err := errors.Join(p.startJob(ctx), p.createTable(ctx)); err != nil {
		p.close()
		return nil, err
	}
	return p, nil
}

func (p *probes) close() {
	for _, f := range slices.Backward(p.closers) {
		f()
	}
}

func (p *probes) startJob(ctx context.Context) error {
	broker, err := embedded.Start(embedded.Config{Partitions: 1})
	if err != nil {
		return err
	}
	p.closers = append(p.closers, broker.Close)
	p.kafka, err = kgo.NewClient(kgo.SeedBrokers(broker.Address()), kgo.DefaultProduceTopic("pings"), kgo.ConsumeTopics("pongs"),
		kgo.AllowAutoTopicCreation(), kgo.ProducerLinger(0))
	if err != nil {
		return err
	}
	p.closers = append(p.closers, p.kafka.Close)
	if err = p.send(ctx); err != nil { // creates the topic
		return err
	}
	options := fmt.Sprintf(`'connector' = 'kafka', 'properties.bootstrap.servers' = '%s', 'format' = 'json'`, broker.Address())
	const budget = "execution.buffer-timeout.interval" // it would hide delays
	script, settings := fmt.Sprintf(smallScript, options), map[string]string{budget: "0 ms", "execution.checkpointing.interval": "1 s"}
	p.job, err = p.node.run(ctx, "small", script, 1, settings)
	if err != nil && strings.Contains(err.Error(), "unknown setting "+budget) { // release 0.5 has no latency budget
		delete(settings, budget)
		p.job, err = p.node.run(ctx, "small", script, 1, settings)
	}
	if err != nil {
		return err
	}
	_, err = p.receive(ctx, 1)
	return err
}

func (p *probes) createTable(ctx context.Context) (err error) {
	p.sql, err = pgconn.Connect(ctx, "postgresql://postgres@"+portblock.Address(p.node.Port+1)+"/postgres?sslmode=disable")
	if err != nil {
		return err
	}
	p.closers = append(p.closers, func() { _ = p.sql.Close(ctx) }) // its node ends next
	if err = errors.Join(p.sql.Exec(ctx, trickleTable).Close(), p.sql.Exec(ctx, totalsTable).Close()); err != nil {
		return err
	}
	return p.node.Until(ctx, "a row of the table", func() (bool, error) { return p.lookUp(ctx) })
}

func (p *probes) lookUp(ctx context.Context) (found bool, _ error) {
	results, err := p.sql.Exec(ctx, "SELECT n FROM totals WHERE k = 1").ReadAll()
	return err == nil && len(results[0].Rows) == 1, err
}

func (p *probes) send(ctx context.Context) error {
	return p.kafka.ProduceSync(ctx, kgo.SliceRecord(fmt.Appendf(nil, `{"sent":%d}`, time.Since(p.began)))).FirstErr()
}

// receive returns the latencies of the next rows, in seconds.
func (p *probes) receive(ctx context.Context, rows int) (took []float64, err error) {
	for len(took) < rows && err == nil {
		fetches := p.kafka.PollFetches(ctx)
		err = fetches.Err()
		for r := range fetches.RecordsAll() {
			var row struct{ Sent time.Duration }
			err = errors.Join(err, json.Unmarshal(r.Value, &row))
			took = append(took, (time.Since(p.began) - row.Sent).Seconds())
		}
	}
	return took, err
}

func (p *probes) measure(ctx context.Context, length time.Duration) (latencies, error) {
	ctx, cancel := context.WithTimeout(ctx, length+lostAfter)
	defer cancel()
	count, began, ended := max(1, int(length/probeEvery)), time.Now(), make(chan error)
	go func() { // ends after count rows
		var err error
		for i := 0; i < count && err == nil; i++ {
			err = errors.Join(pause(ctx, time.Until(began.Add(time.Duration(i)*probeEvery))), p.send(ctx))
		}
		ended <- err
	}()
	var lookups []float64
	go func() { // ends after length
		ended <- harness.Poll(ctx, probeEvery, "the look-ups", func() (bool, error) {
			asked := time.Now()
			found, err := p.lookUp(ctx)
			for took := time.Since(asked); took > 0; took -= probeEvery { // also for the look-ups that were due meanwhile
				lookups = append(lookups, took.Seconds())
			}
			if err == nil && !found {
				err = errors.New("the table has lost its row")
			}
			return time.Since(began) >= length, err
		})
	}()
	rows, err := p.receive(ctx, count)
	if err = errors.Join(err, <-ended, <-ended); err != nil {
		return latencies{}, err
	}
	checkpoint, err := p.checkpointsSince(ctx, began)
	return latencies{percentile99(rows), percentile99(lookups), checkpoint}, err
}

// checkpointsSince returns the median duration of the small job's checkpoints, or the whole time if none has completed.
func (p *probes) checkpointsSince(ctx context.Context, since time.Time) (float64, error) {
	var answer struct {
		History []struct {
			Status    string  `json:"status"`
			Triggered int64   `json:"trigger_timestamp"`
			Duration  float64 `json:"end_to_end_duration"`
		} `json:"history"`
	}
	err := harness.REST(p.node.Port).Call(ctx, "GET", "/jobs/"+p.job+"/checkpoints", nil, &answer)
	var took []float64
	for _, c := range answer.History {
		if c.Status == "COMPLETED" && c.Triggered >= since.UnixMilli() {
			took = append(took, c.Duration/1e3)
		}
	}
	if len(took) == 0 {
		return time.Since(since).Seconds(), err
	}
	return harness.Median(took), err
}

func percentile99(all []float64) float64 {
	slices.Sort(all)
	return all[len(all)*99/100]
}
