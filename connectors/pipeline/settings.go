package pipeline

import (
	"strconv"
	"time"

	"github.com/weirstream/weir/connectors/internal/replica"
	"github.com/weirstream/weir/sql/connector"
)

func (d *definition) readPipeline(k *keys) {
	d.findings = k.mistakes
	d.name = k.text("name", "Flink CDC Pipeline Job")
	var err error
	if d.parallelism, err = strconv.Atoi(k.text("parallelism", "1")); err != nil || d.parallelism < 1 {
		k.failf("parallelism", "'parallelism' takes an integer from 1")
	}
	d.firstMatch = k.choice("route-mode", "", "ALL_MATCH", "FIRST_MATCH") == "FIRST_MATCH"
	d.options.Behavior = replica.Behavior(k.choice("schema.change.behavior", "", string(replica.Lenient), string(replica.Evolve),
		string(replica.TryEvolve), string(replica.Exception), string(replica.Ignore)))
	if prefix := k.text("operator.uid.prefix", ""); prefix != "" {
		d.options.UID = prefix + "-"
	}
	d.zone = time.Local
	if zone := k.text("local-time-zone", "systemDefault"); zone != "systemDefault" {
		if d.zone, err = connector.ParseZone(zone); err != nil {
			k.failf("local-time-zone", "'local-time-zone': %v", err)
		}
	}
	k.choice("transform.decimal.precision.mode", "decimals follow the rules of SQL", "UP_TO_38")
	k.choice("execution.runtime-mode", "a pipeline follows its source until it is stopped", "STREAMING")
	k.choice("sink.partitioning.strategy", "rows are distributed by table and key", "SINK_DEFINED", "PRIMARY_KEY")
	k.ignore("schema changes flow with the rows, and nothing waits for them", "schema-operator.*")
	k.finish(
		refusal{[]string{"user-defined-function", "model"}, "transforms call SQL's built-in functions"},
		refusal{[]string{"schema.operator.uid"}, "use 'operator.uid.prefix'"},
		refusal{[]string{"flink-conf", "execution.*", "state.*"}, "give the job's settings to the command, as -D KEY=VALUE"},
	)
}
