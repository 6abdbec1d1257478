package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/weirstream/weir/bench/internal/harness"
	"github.com/weirstream/weir/connectors/kafka/embedded"
)

// Each job that is not idle gets batchRows rows in every batchPeriod, as datagen makes them.
const batchRows, batchPeriod, rowsPerSecond, keys = 10, 100 * time.Millisecond, 100, 100

// input describes the source of the jobs.
type input struct {
	name string
	rate float64 // rows a second for each job
	// open returns the options of its table, and a function that ends it.
	open func(ctx context.Context, dir string) (options string, stop func() error, err error)
}

var inputs = []input{
	{"datagen", rowsPerSecond, datagen}, {"kafka", rowsPerSecond, topic(batchRows)},
	{"idle-kafka", 0, topic(0)}, {"idle-files", 0, emptyDirectory},
}

// script is job n. Half of the jobs keep a sum for each key, and the others one for each key and window.
func script(n int, options string) string {
	columns, query := "", "s GROUP BY k"
	if n%2 == 1 {
		columns = ", t TIMESTAMP(3), WATERMARK FOR t AS t"
		query = "TABLE(TUMBLE(TABLE s, DESCRIPTOR(t), INTERVAL '10' SECOND)) GROUP BY k, window_start, window_end"
	}
	return fmt.Sprintf(`CREATE TABLE s (k BIGINT, v BIGINT%s) WITH (%s);
CREATE TABLE sums (k BIGINT, v BIGINT) WITH ('connector' = 'blackhole');
INSERT INTO sums SELECT k, SUM(v) FROM %s`, columns, options, query)
}

func noStop() error { return nil }

func datagen(context.Context, string) (string, func() error, error) {
	return fmt.Sprintf(`'connector' = 'datagen', 'rows-per-second' = '%d',
	'fields.k.min' = '1', 'fields.k.max' = '%d', 'fields.v.min' = '0', 'fields.v.max' = '99'`, rowsPerSecond, keys), noStop, nil
}

func emptyDirectory(_ context.Context, dir string) (string, func() error, error) {
	dir = filepath.Join(dir, "input")
	options := fmt.Sprintf(`'connector' = 'filesystem', 'path' = '%s', 'format' = 'json', 'source.monitor-interval' = '10 s'`, dir)
	return options, noStop, os.Mkdir(dir, 0o700)
}

// topic is one partition that all jobs read, on a broker in this process. It gets so many rows in every batchPeriod.
func topic(rows int) func(context.Context, string) (string, func() error, error) {
	return func(ctx context.Context, _ string) (string, func() error, error) {
		broker, err := embedded.Start(embedded.Config{Partitions: 1})
		if err != nil {
			return "", nil, err
		}
		producer, err := kgo.NewClient(kgo.SeedBrokers(broker.Address()), kgo.DefaultProduceTopic("rows"), kgo.AllowAutoTopicCreation())
		if err != nil {
			broker.Close()
			return "", nil, err
		}
		ctx, cancel := context.WithCancel(ctx)
		ended := make(chan error, 1)
		go func() { ended <- produce(ctx, producer, rows) }() // stop ends it
		stop := func() error {
			defer broker.Close()
			defer producer.Close()
			cancel()
			if err := <-ended; !errors.Is(err, context.Canceled) {
				return err
			}
			return nil
		}
		return fmt.Sprintf(`'connector' = 'kafka', 'topic' = 'rows', 'properties.bootstrap.servers' = '%s',
	'scan.startup.mode' = 'latest-offset', 'format' = 'json'`, broker.Address()), stop, nil
	}
}

// produce writes at least one row, which creates the topic.
func produce(ctx context.Context, producer *kgo.Client, rows int) error {
	n := 0
	return harness.Poll(ctx, batchPeriod, "the producer", func() (bool, error) {
		batch, now := make([]*kgo.Record, max(rows, 1)), time.Now().UTC().Format("2006-01-02 15:04:05.000")
		for i := range batch {
			batch[i] = kgo.SliceRecord(fmt.Appendf(nil, `{"k":%d,"v":%d,"t":%q}`, n%keys, i, now))
			n++
		}
		return rows == 0, producer.ProduceSync(ctx, batch...).FirstErr()
	})
}
