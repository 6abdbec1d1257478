//go:build linux

package drills

import (
	"flag"
	"fmt"
	"testing"
	"time"

	"github.com/weirstream/weir/internal/testing/wait"
)

var calm = flag.Duration("drills.calm", 3*time.Minute, "how long TestCalm runs; from an hour on, it uses the rules unchanged")

// maxCalmSpeedup leaves an upgrade or a rescale 15 s before it counts as downtime.
const maxCalmSpeedup = 6

// Routine work on healthy jobs and tables raises no alert.
func TestCalm(t *testing.T) {
	needsDrills(t)
	factor := min(max(1, int(time.Hour / *calm)), maxCalmSpeedup)
	c := newCluster(t, factor, oneOfThree, oneOfThree, oneOfThree)
	began := time.Now()
	job, pipeline, table := newScene(t, c, "windows"), newScene(t, c, "mirror"), newScene(t, c, "totals")
	b := job.broker(2)
	b.produce(0)
	b.produce(1)
	script := b.events("ts - INTERVAL '2' SECOND") + windowed
	job.submit(script)
	pipeline.pipeline()
	table.capturedTable()

	const totalsJob = "materialized-table_default_catalog.default_database.totals"
	parallelism := 1
	routine := []func(){
		func() { job.submit(script, "--upgrade", job.name) },
		func() {
			parallelism = 3 - parallelism
			job.weir("rescale", job.name, "--parallelism", fmt.Sprint(parallelism))
		},
		func() { pipeline.weir("run", pipeline.pipelineFile(), "--replace", pipeline.name, "-d") },
		func() {
			table.sql("CREATE INDEX by_count ON totals (n); CREATE MATERIALIZED TABLE above" + freshTable + "TABLE totals")
		},
		func() { table.weir("rescale", totalsJob, "--parallelism", fmt.Sprint(parallelism)) },
		func() { table.sql("DROP MATERIALIZED TABLE above; DROP INDEX by_count") },
		func() { table.sql("ALTER MATERIALIZED TABLE totals SUSPEND; ALTER MATERIALIZED TABLE totals RESUME") },
		func() {
			job.weir("stop", job.name)
			job.resume()
		},
	}
	steps := 0
	for ; steps < len(routine) || time.Since(began) < *calm; steps++ {
		routine[steps%len(routine)]()
		wait.Elapse(time.Minute / time.Duration(factor)) // the jobs run undisturbed
	}
	c.awaitSeries(t, `count({__name__=~"weir_jobmanager_(job|table)_health", status="healthy"}) == 4`)
	fired, err := c.query(fmt.Sprintf(`count_over_time(ALERTS{alertstate="firing"}[%ds])`, int(time.Since(began).Seconds())))
	if err != nil || len(fired) > 0 {
		t.Fatalf("alerts have fired: %v, %v", fired, err)
	}
	fmt.Printf("no alert in %s with %d operations, and rules %d times as fast\n", time.Since(began).Round(time.Second), steps, factor)
}
