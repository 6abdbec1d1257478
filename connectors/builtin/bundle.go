package builtin

import (
	// The built-in connectors, formats and file systems register themselves.
	_ "github.com/weirstream/weir/connectors/blackhole/table"
	_ "github.com/weirstream/weir/connectors/cassandra/table"
	_ "github.com/weirstream/weir/connectors/clickhouse/table"
	_ "github.com/weirstream/weir/connectors/database/table"
	_ "github.com/weirstream/weir/connectors/elasticsearch/table"
	_ "github.com/weirstream/weir/connectors/files/table"
	_ "github.com/weirstream/weir/connectors/format/avro/table"
	_ "github.com/weirstream/weir/connectors/format/parquet/table"
	_ "github.com/weirstream/weir/connectors/format/protobuf/table"
	_ "github.com/weirstream/weir/connectors/format/table"
	_ "github.com/weirstream/weir/connectors/generator/table"
	_ "github.com/weirstream/weir/connectors/http/table"
	_ "github.com/weirstream/weir/connectors/iceberg/table"
	_ "github.com/weirstream/weir/connectors/jdbc/table"
	_ "github.com/weirstream/weir/connectors/kafka/table"
	_ "github.com/weirstream/weir/connectors/kinesis/table"
	_ "github.com/weirstream/weir/connectors/mongodb/table"
	_ "github.com/weirstream/weir/connectors/print/table"
	_ "github.com/weirstream/weir/connectors/rabbitmq/table"
	_ "github.com/weirstream/weir/connectors/redis/table"
	_ "github.com/weirstream/weir/filesystem/azure"
	_ "github.com/weirstream/weir/filesystem/gcs"
	_ "github.com/weirstream/weir/filesystem/hdfs"
)
