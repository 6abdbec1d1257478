package main

import (
	"context"
	"flag"
	"fmt"
	"os/exec"
	"strings"

	"github.com/weirstream/weir/bench/internal/harness"
)

// goal is for the script's time divided by the program's.
const goal = 0.9

var queries = []struct{ name, text string }{
	{"filter", "SELECT k, CHAR_LENGTH(CAST(n AS STRING)) FROM events WHERE n % 3 > 0"},
	{"group", "SELECT k, SUM(n) FROM events GROUP BY k"},
	{"window", "SELECT k, COUNT(*) FROM TUMBLE(TABLE events, DESCRIPTOR(ts), INTERVAL '10' MINUTE) GROUP BY k, window_start, window_end"},
}

func main() {
	rows := flag.Int("rows", 50e6, "the number of rows")
	rounds := flag.Int("rounds", 3, "how often each query runs")
	harness.Main(func(r *harness.Report) error {
		ctx, stop := harness.Interruptible()
		defer stop()
		start, err := measure(ctx, queries[0].text, 1, *rounds)
		if err != nil {
			return err
		}
		r.Notef("With one row, the script took %.2f CPU-seconds and the program %.2f, which are subtracted.", start[0], start[1])
		add := r.Table("jar-tables", "script, rows per CPU-second", "Table program", "ratio")
		for _, q := range queries {
			cpu, err := measure(ctx, q.text, *rows, *rounds)
			if err != nil {
				return fmt.Errorf("%s: %w", q.name, err)
			}
			script, program := float64(*rows)/(cpu[0]-start[0]), float64(*rows)/(cpu[1]-start[1])
			if min(script, program) < 0 {
				return fmt.Errorf("%s is too short to be measured: raise -rows", q.name)
			}
			add(q.name, harness.Count.Of(script), harness.Count.Of(program), harness.Times.Of(program/script).AtLeast(goal))
		}
		return nil
	})
}

// measure returns the median CPU-seconds of the script and of the program, with those of its JVM.
func measure(ctx context.Context, query string, rows, rounds int) (cpu [2]float64, err error) {
	statements := []string{
		"SET 'execution.runtime-mode' = 'streaming'", "SET 'parallelism.default' = '1'",
		fmt.Sprintf(`CREATE TABLE events (n BIGINT, k AS n %% 100000, ts AS TO_TIMESTAMP_LTZ(n, 3), WATERMARK FOR ts AS ts) WITH (
			'connector' = 'datagen', 'rows-per-second' = '2000000000', 'fields.n.kind' = 'sequence', 'fields.n.start' = '1',
			'fields.n.end' = '%d')`, rows),
		"CREATE TABLE results (k BIGINT, n BIGINT) WITH ('connector' = 'blackhole')", "INSERT INTO results " + query,
	}
	commands := [2][]string{
		{"sql", "--local", "-e", strings.Join(statements, ";")},
		append([]string{"run", "--local", "-c", "Script", "bin/jars/flink2/test.jar"}, statements...),
	}
	var samples [2][]float64
	for range rounds {
		for i, args := range commands {
			c := exec.CommandContext(ctx, "bin/node", args...)
			if _, err := harness.Output(c); err != nil {
				return cpu, err
			}
			samples[i] = append(samples[i], (c.ProcessState.UserTime() + c.ProcessState.SystemTime()).Seconds())
			cpu[i] = harness.Seconds.Of(samples[i]...).Median
		}
	}
	return cpu, nil
}
