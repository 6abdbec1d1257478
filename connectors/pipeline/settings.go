package pipeline

import (
	"strconv"
	"strings"
	"time"

	"github.com/weirstream/weir/connectors/internal/replica"
	"github.com/weirstream/weir/internal/nearest"
	"github.com/weirstream/weir/sql/connector"
)

// settings is the parsed section "pipeline", as far as it is not in replica.Options.
type settings struct {
	name        string
	parallelism int
	zone        *time.Location
	findings    *mistakes // of the whole file
}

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
	if k.choice(decimalModeKey, "", "UP_TO_38", "UP_TO_19") == "UP_TO_19" {
		k.ignoreNow(decimalModeKey, "computed decimals have up to 38 digits, so that none is lost")
	}
	k.choice(runtimeModeKey, "", "STREAMING", "BATCH")
	k.ignore("each sink decides how it distributes rows", "sink.partitioning.strategy")
	k.ignore("the UIDs of a pipeline's operators are fixed, and operator.uid.prefix begins them", "schema.operator.uid")
	k.ignore("schema changes flow with the rows, and nothing waits for them", "schema-operator.*")
	k.ignore("as in Flink CDC, the job's settings are not read from the file; give them to the command, as -D KEY=VALUE",
		"flink-conf", "execution.*", "state.*", "restart-strategy*")
	for key := range k.settings {
		if _, length := closest(key, k.ignored); length == 0 && nearest.Hint(key, k.known, "") == "" {
			k.ignore("the section has no such key, and Flink CDC passes over those too", key)
		}
	}
	k.finish(refusal{[]string{"user-defined-function", "model"}, "transforms have only the built-in functions of Flink CDC and SQL"})
}

const runtimeModeKey, decimalModeKey = "execution.runtime-mode", "transform.decimal.precision.mode"

// checkRuntimeMode is called once the source is read. A pipeline that only takes a snapshot ends in either mode.
func (d *definition) checkRuntimeMode(k *keys) {
	if strings.EqualFold(k.settings[runtimeModeKey].value, "BATCH") && !d.capture.SnapshotOnly {
		k.failf(runtimeModeKey, "'%s' is 'BATCH', which needs a source whose scan.startup.mode is snapshot", runtimeModeKey)
	}
}
