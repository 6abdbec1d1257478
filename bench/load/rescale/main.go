package main

import (
	"flag"
	"os"
	"strings"

	"github.com/weirstream/weir/bench/internal/harness"
	"github.com/weirstream/weir/node"
)

func main() {
	if len(os.Args) > 1 && os.Args[1] == "start" {
		node.Main(groupsJob(), stepJob())
		return
	}
	keys := flag.Int64("keys", 2_000_000, "keys in the state; 0 skips the pause")
	rate := flag.Int64("rate", 10_000, "events a second during the rescale; Flink must be able to catch up")
	flink := flag.Bool("flink", true, "measure Apache Flink too; needs Java 25 and Maven")
	tenfold := flag.String("tenfold", "heap", "backends that also run with ten times the keys; pebble takes minutes to load them")
	step := flag.Bool("step", true, "run the autoscaler through a fourfold step in the load")
	chart := flag.String("chart", "", "file for the chart of that run, such as docs/pictures/autoscaler.svg")
	harness.Main(func(r *harness.Report) (err error) {
		ctx, stop := harness.Interruptible()
		defer stop()
		if *keys > 0 {
			err = pauses(ctx, r, *keys, *rate, *flink, strings.Split(*tenfold, ","))
		}
		if *step && err == nil {
			err = loadStep(ctx, r, *chart)
		}
		return err
	})
}
