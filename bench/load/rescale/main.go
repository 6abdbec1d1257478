package main

import (
	"context"
	"flag"
	"fmt"
	"os"
	"os/signal"
	"strings"
	"syscall"

	"github.com/weirstream/weir/node"
)

func main() {
	if len(os.Args) > 1 && os.Args[1] == "start" {
		node.Main(groupsJob(), stepJob())
		return
	}
	keys := flag.Int64("keys", 2_000_000, "keys in the state; 0 skips the pause")
	rate := flag.Int64("rate", 10_000, "events a second during the rescale; Flink must be able to catch up")
	flink := flag.Bool("flink", true, "measure Apache Flink too; needs Java 17 and Maven")
	tenfold := flag.String("tenfold", "heap", "backends that also run with ten times the keys; pebble takes minutes to load them")
	step := flag.Bool("step", true, "run the autoscaler through a fourfold step in the load")
	chart := flag.String("chart", "", "file for the chart of that run, such as docs/pictures/autoscaler.svg")
	flag.Parse()
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	var err error
	if *keys > 0 {
		err = pauses(ctx, *keys, *rate, *flink, strings.Split(*tenfold, ","))
	}
	if *step && err == nil {
		err = loadStep(ctx, *chart)
	}
	if stop(); err != nil {
		fmt.Fprintln(os.Stderr, "rescale:", err)
		os.Exit(1)
	}
}

func verdict(met bool) string {
	if met {
		return "met"
	}
	return "missed"
}
