package table

import (
	"cmp"
	"maps"
	"net"
	"regexp"
	"slices"
	"strings"

	"github.com/weirstream/weir/sql/plan"
)

// legacyKeys are the options of Flink before 1.11 whose names of today are not just those without "connector.". "" is for options
// that mean nothing any more.
var legacyKeys = map[string]string{
	"connector.type": "connector", "format.type": "format", "connector.table": "table-name",
	"connector.startup-mode": "scan.startup.mode", "connector.specific-offsets": "scan.startup.specific-offsets",
	"connector.startup-timestamp-millis": "scan.startup.timestamp-millis", "connector.sink-partitioner": "sink.partitioner",
	"connector.write.flush.max-rows": "sink.buffer-flush.max-rows", "connector.write.flush.interval": "sink.buffer-flush.interval",
	"connector.write.max-retries": "sink.max-retries", "connector.key-delimiter": "document-id.key-delimiter", "connector.flush-on-checkpoint": "",

	"connector.version": "", "connector.property-version": "", "format.property-version": "", "format.derive-schema": "",
	"format.json-schema": "", "format.line-delimiter": "", "update-mode": "", "connector.properties.zookeeper.connect": "",
}

// obsolete returns the sorted keys that modernized drops, apart from those that select the connector or describe the columns.
func obsolete(old map[string]string) []string {
	return slices.DeleteFunc(slices.Sorted(maps.Keys(old)), func(key string) bool {
		renamed, known := legacyKeys[key]
		return !known || renamed != "" || slices.Contains([]string{"connector.version", "update-mode", "format.derive-schema"}, key)
	})
}

// legacyProperty is one half of a setting for Kafka's client in its oldest form.
var legacyProperty = regexp.MustCompile(`^(connector\.properties\.\d+\.)(key|value)$`)

// modernized rewrites the options of a table with 'connector.type' to those of today.
func modernized(old map[string]string) map[string]string {
	now := map[string]string{}
	if old["format.type"] == "json" { // which had times as in RFC 3339
		now["json.timestamp-format.standard"] = "RFC-3339"
	}
	for _, key := range slices.Sorted(maps.Keys(old)) {
		value := old[key]
		if m := legacyProperty.FindStringSubmatch(key); m != nil {
			key, value = "connector.properties."+old[m[1]+"key"], old[m[1]+"value"]
		}
		switch renamed, known := legacyKeys[key]; {
		case known:
			now[renamed] = value
		case key == "connector.key-null-literal":
			now["document-id.key-null-literal"] = value
		case strings.HasPrefix(key, "connector.hosts."):
			if host, ok := strings.CutSuffix(key, "hostname"); ok {
				now["hosts"] = strings.TrimPrefix(now["hosts"]+";"+cmp.Or(old[host+"protocol"], "http")+"://"+net.JoinHostPort(value, old[host+"port"]), ";")
			}
		case strings.HasPrefix(key, "format.fields."): // the columns once more
		case strings.HasPrefix(key, "format."):
			now[old["format.type"]+strings.TrimPrefix(key, "format")] = value
		case strings.HasPrefix(key, "connector.bulk-flush."):
			now["sink"+strings.TrimPrefix(key, "connector")] = value
		default:
			now[strings.TrimPrefix(strings.Replace(key, "connector.read.", "scan.", 1), "connector.")] = value
		}
	}
	if now["connector"] == "elasticsearch" {
		now["connector"] += "-" + old["connector.version"]
	}
	delete(now, "")
	return now
}

// keyedByQuery is a table of Flink before 1.11, which had no primary keys: changes are written by the unique columns of the query.
type keyedByQuery struct{ plan.Connector }

// TakesQueryKey implements plan.QueryKeyed.
func (keyedByQuery) TakesQueryKey() {}
