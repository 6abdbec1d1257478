package pipeline

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/weirstream/weir/connectors/database"
	"github.com/weirstream/weir/internal/secret"
	"github.com/weirstream/weir/internal/secretref"
)

const valid = `source:
  type: postgres
  hostname: 127.0.0.1
  username: weir
  password: 123<&>456
  tables: app.public.\.*, app.shard_[0-9]{1,2}.orders
  tables.exclude: app.public.tmp_\.*
  slot.name: lake
sink:
  type: iceberg
  catalog.properties.type: hadoop
  catalog.properties.warehouse: /lake
pipeline:
  parallelism: 2
`

func define(t *testing.T, text string) *definition {
	t.Helper()
	p, err := Parse("p.yaml", text)
	if err != nil {
		t.Fatal(err)
	}
	d, err := p.define(secretref.Resolve)
	if err != nil {
		t.Fatal(err)
	}
	return d
}

// with adds lines to a section of the valid file.
func with(section, lines string) string {
	return strings.Replace(valid, section+":\n", section+":\n  "+lines+"\n", 1)
}

func TestMistakes(t *testing.T) {
	for text, want := range map[string]string{
		"":                               "p.yaml is no pipeline file",
		"source: [":                      "line 1",
		"- a":                            "line 1: the file must be a mapping",
		valid + "transform:\n  - a: b\n": "line 16: transform: there is no key 'a'",
		valid + "transform:\n  - {source-table: a.b, filter: a >}\n":          "line 16: transform: 'filter'",
		valid + "transform:\n  - {source-table: a.b, projection: a FROM t}\n": "only a list of expressions",
		kafkaFile("b:1", "key.format: xml"):                                   "line 12: sink: 'key.format' is 'xml'",
		kafkaFile("b:1", "properties.linger.ms: soon"):                        "linger.ms",
		kafkaFile("b:1", "properties.partitioner.class: a.B"):                 "line 12: sink: 'properties.partitioner.class' is not",
		valid + "routes: []\n":                                                "line 15: there is no section 'routes'",
		valid + "route: {}\n":                                                 "line 15: route must be a list",
		valid + "---\nsource: {}\n":                                           "a second document",
		valid + "route:\n  - sink: a.b\n":                                     "line 16: route: there is no key 'sink'",
		valid + "route:\n  - source-table: (a\n    sink-table: a.b\n":         "line 16: route: 'source-table': a group has no",
		valid + "route:\n  - source-table: a.b\n    sink-table: a.$1\n":       "line 17: route: 'sink-table' refers",
		strings.Replace(valid, "postgres", "db2", 1):                          "line 2: source: the type 'db2' is not supported",
		strings.Replace(valid, "iceberg", "doris", 1):                         "line 10: sink: the type 'doris' is not supported",
		strings.Replace(valid, "hadoop", "paimon", 1):                         "line 11: sink: the option 'catalog.properties.type' is 'paimon'",
		strings.Replace(valid, "slot.name", "slot-name", 1):                   "line 1: source: the key 'slot.name' is missing",
		strings.Replace(valid, "app.shard", "other.shard", 1):                 "line 6: source: 'tables': all tables must be in one database",
		strings.Replace(valid, `public.\.*`, `public..*`, 1):                  "must be database.schema.table",
		strings.Replace(valid, "127.0.0.1", "${env:HOST}", 1):                 "line 3: source: the option 'hostname' cannot refer to a secret",
		strings.Replace(valid, "123<&>456", `"\x24{env:PW}"`, 1):              "without escapes",
		with("source", "username: again"):                                     "line 5: source has the key 'username' twice",
		with("source", "prot: 1"):                                             "line 2: source: there is no key 'prot'",
		with("source", "port: {a: b}"):                                        "line 2: source: 'port' takes a single value",
		with("source", "scan.startup.mode: earliest"):                         "line 2: source: 'scan.startup.mode' is 'earliest', and takes",
		with("source", "debezium.column.mask.with.5.chars: a"):                "line 2: source: the key 'debezium.column",
		with("sink", "catalog.properties.s3.sse.type: kms"):                   "line 10: sink: the option 'catalog.properties.s3.sse",
		with("sink", "table.properties.write.format.default: orc"):            "line 10: sink: 'write.format.default' is 'orc'",
		with("sink", "exclude.schema.changes: [drop.colum]"):                  "there is no schema change 'drop.colum'",
		with("pipeline", "schema-change.behaviour: evolve"):                   "did you mean schema.change.behavior?",
		with("sink", "partition.key: id"):                                     "line 10: sink: 'partition.key'",
		with("pipeline", "execution.runtime-mode: BATCH"):                     "line 14: pipeline: 'execution.runtime-mode' is 'BATCH'",
		with("pipeline", "user-defined-function:\n    - name: f"):             "line 14: pipeline: the key 'user-defined-function' is not",
	} {
		if _, err := Parse("p.yaml", text); err == nil || !strings.Contains(err.Error(), want) || strings.Contains(err.Error(), "123<") {
			t.Errorf("got %v, want %q", err, want)
		}
	}
}

func TestBatchModeAndJobSettings(t *testing.T) {
	p, err := Parse("p.yaml", with("source", "scan.startup.mode: snapshot")+"  execution.runtime-mode: batch\n  flink-conf: {a: b}\n")
	if err != nil {
		t.Fatal(err)
	}
	if got := p.Ignored(); len(got) != 1 || !strings.Contains(got[0], "line 17: pipeline: the key 'flink-conf' is ignored") {
		t.Errorf("got %q", got)
	}
}

func TestKeysWithoutEffectAreReported(t *testing.T) {
	for text, want := range map[string]string{
		with("sink", "catalog.properties.cache-enabled: false"):         "'catalog.properties.cache-enabled' is ignored",
		with("sink", "catalog.properties.unheard-of: 1"):                "'catalog.properties.unheard-of' is ignored",
		with("sink", "sink.compaction.commit.parallelism: 4"):           "'sink.compaction.commit.parallelism' is ignored",
		with("pipeline", "use.legacy.json.format: true"):                "the section has no such key",
		with("sink", "job.id.prefix: a"):                                "'job.id.prefix' is ignored",
		with("sink", "exclude.schema.changes: [alter.table.comment]"):   "alter.table.comment is ignored",
		with("sink", "include.schema.changes: [truncate.table]"):        "even if they are included",
		with("pipeline", "transform.decimal.precision.mode: UP_TO_19"):  "up to 38 digits",
		with("source", "schema-change.enabled: false"):                  "schema.change.behavior is ignore",
		kafkaFile("b:1", "key.format: csv\n  csv.field-delimiter: ';'"): "'csv.field-delimiter' is ignored",
	} {
		p, err := Parse("p.yaml", text)
		if err != nil {
			t.Errorf("%s: %v", want, err)
		} else if got := p.Ignored(); len(got) != 1 || !strings.Contains(got[0], want) {
			t.Errorf("got %q, want %q", got, want)
		}
	}
	if got := define(t, with("source", "schema-change.enabled: false")).options.Behavior; got != "ignore" {
		t.Errorf("without schema changes, the behavior is %s", got)
	}
}

func TestHadoopKeysOfS3(t *testing.T) {
	text := with("sink", "hadoop.conf.fs.s3a.endpoint: store\n  hadoop.conf.fs.s3a.access.key: id\n  hadoop.conf.fs.s3a.secret.key: s3cr3t987")
	got := define(t, text).sink.(icebergSink).config.Table.Catalog.Properties
	if got["s3.endpoint"] != "https://store" || got["s3.access-key-id"] != "id" || got["s3.secret-access-key"] != "s3cr3t987" {
		t.Errorf("the catalog has the properties %v", got)
	}
	if p, _ := Parse("p.yaml", text); strings.Contains(secret.Hide("definition", p.JSON()), "987") {
		t.Error("the secret key is shown")
	}
}

func TestSecrets(t *testing.T) {
	p, err := Parse("p.yaml", with("sink", "catalog.properties.s3.access-key-id: id\n  catalog.properties.s3.secret-access-key: 'a\"b987'"))
	if err != nil {
		t.Fatal(err)
	}
	if shown := secret.Hide("definition", p.JSON()); strings.Contains(shown, "456") || strings.Contains(shown, "987") {
		t.Errorf("a secret is shown: %s", shown)
	}
	if again, err := Parse("json", p.JSON()); err != nil || again.JSON() != p.JSON() || again.Parallelism != 2 {
		t.Errorf("%v in %s", err, p.JSON())
	}
	referring := strings.Replace(valid, "123<&>456", "${env:PIPELINE_PASSWORD}", 1)
	if p, err = Parse("p.yaml", referring); err != nil {
		t.Fatal(err)
	}
	if _, err := p.Job(); err == nil || !strings.Contains(err.Error(), "line 5: source: the option 'password': cannot resolve") {
		t.Errorf("without the variable: %v", err)
	}
	t.Setenv("PIPELINE_PASSWORD", "p@ss/word")
	if url := define(t, referring).capture.Server.URL; url != "postgres://weir:p%40ss%2Fword@127.0.0.1:5432/app?connect_timeout=30" {
		t.Errorf("the URL is %s", url)
	}
}

func TestPasswordThatLooksLikeAnAlias(t *testing.T) {
	_, err := Parse("p.yaml", "source:\n  password: *hunter2\n")
	if err == nil || strings.Contains(err.Error(), "hunter2") || !strings.Contains(err.Error(), "quote it") {
		t.Errorf("got %v", err)
	}
}

func TestSelectionAndRoutes(t *testing.T) {
	const routes = `route:
  - {source-table: 'shard_(\.*).orders', sink-table: 'all.orders'}
  - {source-table: 'shard_(\.*).(\.*)', sink-table: 'copy$1.$2_v1'}
  - {source-table: 'public.a\.*, public.b\.*', sink-table: 'ods.ods_<>', replace-symbol: '<>'}
`
	all, first := define(t, valid+routes), define(t, with("pipeline", "route-mode: first_match")+routes)
	for _, c := range []struct {
		d                   *definition
		schema, table, want string
	}{
		{all, "shard_12", "orders", "[all.orders copy12.orders_v1]"}, {first, "shard_12", "orders", "[all.orders]"},
		{all, "public", "b.c", "[ods.ods_b.c]"}, {all, "public", "Cab", "[public.Cab]"},
		{all, "public", "tmp_1", ""}, {all, "shard_123", "orders", ""}, {all, "shard_1", "orders2", ""}, {all, "republic", "a", ""},
	} {
		name, got := database.TableName{Schema: c.schema, Name: c.table}, ""
		if c.d.capture.Filter(name) {
			targets, err := c.d.targets(name)
			if got = fmt.Sprint(targets); err != nil {
				got = err.Error()
			}
		}
		if got != c.want {
			t.Errorf("%v: got %q, want %q", name, got, c.want)
		}
	}
}

func TestReloadIncludesTablesThatShareTargets(t *testing.T) {
	const routes = "route: [{source-table: 'public.(a|b)', sink-table: x.one}, {source-table: 'public.(b|c)', sink-table: x.two}]\n"
	var all []database.TableName
	for _, name := range strings.Fields("a b c d") {
		all = append(all, database.TableName{Schema: "public", Name: name})
	}
	for text, want := range map[string][]database.TableName{valid: all[:3], onlySource + "sink: {type: values}\n": all[:1]} {
		p, err := Parse("p.yaml", text+routes)
		if err == nil {
			err = p.Reload("id", "public.a")
		}
		if err != nil {
			t.Fatal(err)
		}
		if got, _ := p.reloads[0].Tables(all); !slices.Equal(got, want) {
			t.Errorf("got %v, want %v", got, want)
		}
	}
}

func TestExcludedChanges(t *testing.T) {
	for text, want := range map[string]string{
		valid: "[drop.table truncate.table]",
		with("pipeline", "schema.change.behavior: EVOLVE"):                                       "[]",
		with("sink", "exclude.schema.changes: [drop]"):                                           "[drop.column drop.table]",
		with("sink", "include.schema.changes: [all]"):                                            "[drop.table truncate.table]",
		with("sink", "include.schema.changes: [column, truncate]\n  exclude.schema.changes: []"): "[drop.table]",
		with("sink", "include.schema.changes: add\n  exclude.schema.changes: [create]"): "[alter.column.type create.table drop.column " +
			"drop.table rename.column truncate.table]",
	} {
		if got := fmt.Sprint(slices.Compact(slices.Sorted(slices.Values(define(t, text).options.Excluded)))); got != want {
			t.Errorf("got %s, want %s", got, want)
		}
	}
}

func TestTypes(t *testing.T) {
	for declared, want := range map[string]string{
		"numeric(8,2)": "DECIMAL(8, 2)", "numeric(3,-2)": "DECIMAL(5, 0)", "numeric(2,4)": "DECIMAL(4, 4)", "numeric(39,0)": "STRING",
		"numeric": "STRING", "timestamp(0) with time zone[]": "ARRAY<TIMESTAMP_LTZ(6)>", "time(3) with time zone": "STRING",
		"bit(1)": "BOOLEAN", "bit(2)": "STRING", "interval": "STRING", "character varying(5)[]": "ARRAY<STRING>",
	} {
		if got := define(t, valid).typeOf(declared).String(); got != want {
			t.Errorf("%s: got %s, want %s", declared, got, want)
		}
	}
}

func FuzzParse(f *testing.F) {
	f.Add(valid)
	f.Add(valid + "route:\n  - &r {source-table: 'a.(b)', sink-table: c.$1}\n  - *r\n")
	f.Fuzz(func(t *testing.T, text string) {
		p, err := Parse("p.yaml", text)
		if err != nil {
			return
		}
		if _, err := Parse("json", p.JSON()); err != nil {
			t.Errorf("its JSON is refused: %v", err)
		}
	})
}

func ExampleParse() {
	p, err := Parse("shop.yaml", `
source: {type: postgres, hostname: db, username: weir, password: "${env:DB_PASSWORD}", tables: shop.public.\.*, slot.name: lake}
sink: {type: iceberg, catalog.properties.type: hadoop, catalog.properties.warehouse: /data/lake}
pipeline: {name: shop to lake, parallelism: 2}`)
	fmt.Println(p.Name, p.Parallelism, err)
	// Output: shop to lake 2 <nil>
}
