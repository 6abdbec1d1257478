package table

import (
	"slices"
	"strings"

	"github.com/weirstream/weir/connectors/iceberg"
	"github.com/weirstream/weir/internal/nearest"
	"github.com/weirstream/weir/sql/connector"
)

// otherOptions accepts the keys that nothing else declares, as Iceberg's Flink integration does. checkOthers refuses some of them.
var otherOptions = option{Key: "*", Ignored: true, Description: "the Iceberg connector has no such option"}

// unsupported are options of Iceberg or Flink without which a job would have other results, or store its data less safely.
var unsupported = []struct {
	keys     []string // a final * stands for any text
	harmless string   // the value that changes nothing, if there is one
	advice   string
}{
	{[]string{"overwrite-enabled"}, "false", "write INSERT OVERWRITE"},
	{[]string{"limit"}, "-1", "write LIMIT in the query"},
	{[]string{"equality-field-columns"}, "", "declare a PRIMARY KEY"},
	{[]string{"use-dynamic-iceberg-sink"}, "false", "write one INSERT for each table"},
	{[]string{"src-catalog"}, "", "give the catalog's options one by one"},
	{[]string{"table-default.*", "table-override.*"}, "", "set the property on each table"},
	{[]string{"s3.remote-signing-enabled"}, "false", "give an S3 key, or let the catalog hand one out"},
	{[]string{"s3.sse.*", "gcs.encryption-key", "encryption.*"}, "none", "set the bucket's default encryption instead"},
	{[]string{"client.assume-role.*", "client.credentials-provider*", "s3.access-points.*", "gcs.oauth2.*",
		"gcs.service.host", "adls.auth.*", "adls.sas-token.*", "adls.connection-string.*", "adls.token"},
		"", "configure access to the storage on the nodes"},
	{[]string{"lock-impl"}, "", "Weir does not take this lock, so other writers would not be excluded"},
	{[]string{"iceberg.engine.hive.lock-enabled", "hadoop.iceberg.engine.hive.lock-enabled"}, "true",
		"set the property 'engine.hive.lock-enabled' on each table, which all writers obey"},
	{[]string{"glue.lakeformation-enabled"}, "false", "configure access to the storage on the nodes"},
}

func matches(pattern, key string) bool {
	prefix, wild := strings.CutSuffix(pattern, "*")
	return key == pattern || wild && strings.HasPrefix(key, prefix)
}

// checkOthers refuses those of keys that only otherOptions declares, if they are unsupported or look like a mistake for another option.
func checkOthers(o *connector.Options, declared []option, keys []string) {
	for _, key := range keys {
		if slices.ContainsFunc(declared, func(d option) bool { return d.Key != otherOptions.Key && matches(d.Key, key) }) {
			continue
		}
		for _, u := range unsupported {
			listed := slices.ContainsFunc(u.keys, func(pattern string) bool { return matches(pattern, key) })
			if listed && !strings.EqualFold(o.Peek(key), u.harmless) {
				o.Failf("the option '%s' is not supported: %s", key, u.advice)
			}
		}
		if near := meant(key, declared); near != "" && near != key {
			o.Failf("Iceberg has no option '%s'; did you mean '%s'?", key, near)
		}
	}
}

// shortForms are too far from their options for a misspelling, but can hardly mean anything else.
var shortForms = map[string]string{"stream": "streaming", "upsert": "upsert-enabled", "snapshot": "snapshot-id"}

var separators = strings.NewReplacer("-", "", "_", "", ".", "")

// meant returns the option with an effect that key is a misspelling of, or "".
func meant(key string, declared []option) string {
	known := []string{iceberg.UpsertProperty, "scan.watermark.idle-timeout"}
	for _, d := range declared {
		// Other catalogs have leftovers that resemble the options of one kind.
		ofOneKind := slices.ContainsFunc(kindOptions, func(k option) bool { return k.Key == d.Key && !strings.HasPrefix(key, "glue.") })
		if !d.Ignored && !strings.HasSuffix(d.Key, "*") && !ofOneKind {
			known = append(known, d.Key)
		}
	}
	for _, prefix := range []string{"connector.iceberg.", "iceberg.", "scan.", "sink."} { // as in Flink's settings and other connectors
		if rest, ok := strings.CutPrefix(key, prefix); ok && slices.Contains(known, rest) {
			return rest
		}
	}
	if full, ok := shortForms[key]; ok && slices.Contains(known, full) {
		return full
	}
	plain := make([]string, len(known))
	for i, k := range known {
		plain[i] = separators.Replace(k)
	}
	const lettersPerEdit, maxEdits = 4, 3
	key = separators.Replace(key)
	if at := slices.Index(plain, nearest.Of(key, plain, min(max(1, len(key)/lettersPerEdit), maxEdits))); at >= 0 {
		return known[at]
	}
	return ""
}
