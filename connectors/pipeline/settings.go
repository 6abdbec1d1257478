package pipeline

import (
	"slices"
	"strings"
	"time"

	"github.com/weirstream/weir/connectors/internal/replica"
	"github.com/weirstream/weir/sql/connector"
)

// settings is the parsed section "pipeline", as far as it is not in replica.Options.
type settings struct {
	name        string
	parallelism int
	zone        *time.Location
	findings    *mistakes // of the whole file
}

const runtimeModeKey, decimalModeKey = "execution.runtime-mode", "transform.decimal.precision.mode"

var pipelineOptions = slices.Concat([]connector.Option{
	{Key: "name", Default: "Flink CDC Pipeline Job", Description: "The job's name."},
	{Key: "parallelism", Type: connector.Int, Min: 1, Default: "1", Description: "The job's parallelism. `--parallelism` overrides it."},
	choice("route-mode", "`FIRST_MATCH` applies only the first route that matches a table.", "ALL_MATCH", "FIRST_MATCH"),
	choice("schema.change.behavior", "What the sink does with schema changes.", string(replica.Lenient), string(replica.Evolve),
		string(replica.TryEvolve), string(replica.Exception), string(replica.Ignore)),
	{Key: "operator.uid.prefix", Description: "Begins the UIDs of the operators."},
	{Key: "local-time-zone", Default: "systemDefault", Description: "Time zone of the functions in transforms. The default is the node's."},
	choice(decimalModeKey, "`UP_TO_19` is ignored.", "UP_TO_38", "UP_TO_19"),
	choice(runtimeModeKey, "`BATCH` needs a source whose `scan.startup.mode` is `snapshot`.", "STREAMING", "BATCH"),
},
	connector.IgnoredBecause("each sink decides how it distributes rows", "sink.partitioning.strategy"),
	connector.IgnoredBecause("the UIDs of a pipeline's operators are fixed, and operator.uid.prefix begins them", "schema.operator.uid"),
	connector.IgnoredBecause("schema changes flow with the rows, and nothing waits for them", "schema-operator.*"),
	connector.IgnoredBecause("as in Flink CDC, the job's settings are not read from the file; give them to the command, as -D KEY=VALUE",
		"flink-conf", "execution.*", "state.*", "restart-strategy*"),
	connector.RefusedBecause("transforms have only the built-in functions of Flink CDC and SQL", "user-defined-function", "model"),
)

func (d *definition) readPipeline(k *keys) {
	k.declare(pipelineOptions)
	k.unknown = "the section has no such key, and Flink CDC passes over those too"
	d.findings = k.mistakes
	d.name, d.parallelism = k.String("name"), int(k.Int("parallelism"))
	d.firstMatch = k.String("route-mode") == "FIRST_MATCH"
	d.options.Behavior = replica.Behavior(k.String("schema.change.behavior"))
	if prefix := k.String("operator.uid.prefix"); prefix != "" {
		d.options.UID = prefix + "-"
	}
	d.zone = time.Local
	if zone := k.String("local-time-zone"); zone != "systemDefault" {
		var err error
		if d.zone, err = connector.ParseZone(zone); err != nil {
			k.failf("local-time-zone", "'local-time-zone': %v", err)
		}
	}
	if k.String(decimalModeKey) == "UP_TO_19" {
		k.Ignore(decimalModeKey, "computed decimals have up to 38 digits, so that none is lost")
	}
	k.String(runtimeModeKey) // checkRuntimeMode uses it
}

// checkRuntimeMode is called once the source is read. A pipeline that only takes a snapshot ends in either mode.
func (d *definition) checkRuntimeMode(s section) {
	if mode := s.settings[runtimeModeKey]; strings.EqualFold(mode.value, "BATCH") && !d.capture.SnapshotOnly {
		d.findings.add(mode.line, "%s: '%s' is 'BATCH', which needs a source whose scan.startup.mode is snapshot", s.name, runtimeModeKey)
	}
}
