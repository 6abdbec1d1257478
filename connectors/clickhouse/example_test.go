package clickhouse_test

import (
	"fmt"

	"github.com/weirstream/weir/connectors/clickhouse"
)

// The table is: CREATE TABLE stock (item String, count Int32, version UInt64, is_deleted UInt8)
// ENGINE = ReplacingMergeTree(version, is_deleted) ORDER BY item.
func ExampleSink() {
	type Stock struct {
		Item string
		Left int32 `ch:"count"`
	}
	sink := clickhouse.Sink(clickhouse.SinkConfig[Stock]{
		Server: clickhouse.Server{URL: "http://127.0.0.1:8123", Database: "shop"}, Table: "stock",
		Key: []string{"item"}, Deletes: func(s *Stock) bool { return s.Left == 0 },
	})
	fmt.Println(sink.Check())
	// Output: <nil>
}
