package table

import (
	"strings"
	"testing"
	"time"

	"github.com/weirstream/weir/connectors/iceberg"
	"github.com/weirstream/weir/connectors/internal/eventtime"
	"github.com/weirstream/weir/sql/ast"
	"github.com/weirstream/weir/sql/connector"
	"github.com/weirstream/weir/sql/parser"
)

func define(t *testing.T, columns, options string, env connector.Env) (*icebergTable, error) {
	t.Helper()
	s, err := parser.Stored("CREATE TABLE t (" + columns + ") WITH ('connector' = 'iceberg', 'catalog-type' = 'hadoop', 'warehouse' = '/w'" +
		options + ")")
	if err != nil {
		t.Fatal(err)
	}
	c, err := connector.New([]string{"c", "d", "t"}, s.(*ast.CreateTable), env)
	table, _ := c.(*icebergTable)
	return table, err
}

func TestUnknownOptions(t *testing.T) {
	for option, want := range map[string]string{ // "" if it is reported as ignored
		"format=parquet": "", "hadoop-conf.fs.s3a.connection.maximum=20": "", "rest-catalog.http.headers.X=y": "", "ttl=1": "",
		"overwrite-enabled=false": "", "limit=-1": "", "flink-maintenance.delete-orphan-files.enabled=true": "",
		"watermark-column-time-unit=DAYS":  "",
		"flink-maintenance.lock.type=jdbc": "", "s3.delete-enabled=false": "", "database=d": "", "catalog=c": "", "ref=main": "",
		"snapshot_id=1": "did you mean 'snapshot-id'", "snapshotId=1": "did you mean 'snapshot-id'", "Streaming=true": "did you mean 'streaming'",
		"stream=true": "did you mean 'streaming'", "scan.snapshot-id=1": "did you mean 'snapshot-id'", "url=x": "did you mean 'uri'",
		"upsert-enable=true": "did you mean 'upsert-enabled'", "wirte.upsert.enabled=true": "did you mean 'write.upsert.enabled'",
		"upsert=true": "did you mean 'upsert-enabled'", "overwrite-enabled=true": "is not supported", "limit=5": "write LIMIT",
		"s3.sse.type=kms": "is not supported", "gcs.oauth2.token=x": "is not supported",
		"iceberg.engine.hive.lock-enabled=false": "on each table",
		"rest.signing-name=glue":                 "", "client.assume-role.tags.team=x": "is not supported",
		"client.factory=org.apache.iceberg.aws.AssumeRoleAwsClientFactory": "client.assume-role.arn",
	} {
		key, value, _ := strings.Cut(option, "=")
		var ignored []string
		_, err := define(t, "id INT", ", '"+key+"' = '"+value+"'", connector.Env{
			Ignored: func(keys []string, _ string) { ignored = append(ignored, keys...) },
		})
		reported := err == nil && len(ignored) == 1 && ignored[0] == key
		if want == "" && !reported || want != "" && (err == nil || !strings.Contains(err.Error(), want)) {
			t.Errorf("%s: ignored %q, error %v; want %q", option, ignored, err, want)
		}
	}
	for key, want := range map[string]string{
		"hadoop-conf.x": "", "format": "", "warehous": "did you mean 'warehouse'", "streaming": "an option of a table",
		"write.upsert.enabled": "an option of a table", "table-default.write.upsert.enabled": "is not supported",
	} {
		_, err := connector.NewCatalog("c", []ast.Option{
			{Key: "type", Value: "iceberg"}, {Key: "catalog-type", Value: "hadoop"}, {Key: "warehouse", Value: "/w"}, {Key: key, Value: "true"},
		})
		if (err == nil) != (want == "") || err != nil && !strings.Contains(err.Error(), want) {
			t.Errorf("%s of a catalog: got %v, want %q", key, err, want)
		}
	}
}

func TestEventTimeOfWatermark(t *testing.T) {
	east := time.FixedZone("east", 3600)
	for expression, want := range map[string]iceberg.EventTime{
		"plain":                                 {Column: "plain"},
		"CAST(plain AS TIMESTAMP(0))":           {Column: "plain", Margin: time.Second},
		"CAST(plain AS TIMESTAMP_LTZ(3))":       {Column: "plain", Margin: eventtime.MaxZoneOffset},
		"TO_TIMESTAMP_LTZ(n, 0)":                {Column: "n", Unit: time.Second},
		"TO_TIMESTAMP_LTZ(n / 1000, 3)":         {Column: "n", Unit: time.Microsecond, Margin: time.Second},
		"TO_TIMESTAMP(FROM_UNIXTIME(n / 1000))": {Column: "n", Unit: time.Millisecond, Margin: time.Second + eventtime.MaxZoneOffset},
		"TO_TIMESTAMP_LTZ(n / 5, 0)":            {Column: "n", Unit: 200 * time.Millisecond, Margin: time.Second},
		"TO_TIMESTAMP_LTZ(n / 64, 0)":           {},
		"TO_TIMESTAMP_LTZ(n - 5, 3)":            {},
		"plain - INTERVAL '1' DAY":              {},
		"ts":                                    {},
	} {
		c, err := define(t, "plain TIMESTAMP(3), n BIGINT, ts AS "+expression+", WATERMARK FOR ts AS ts", "", connector.Env{Zone: east})
		if err != nil {
			t.Fatal(expression, err)
		}
		if *c.read.EventTime != want {
			t.Errorf("%s: got %+v, want %+v", expression, *c.read.EventTime, want)
		}
	}
}
