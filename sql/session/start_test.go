package session_test

import (
	"strings"
	"testing"
)

// Each connector accepts the options that START_MODE gives it in place of its own.
func TestStartModeReplacesTheOptionsOfSources(t *testing.T) {
	const key, millis = " PRIMARY KEY NOT ENFORCED", "'scan.startup.timestamp-millis' = '86400000'"
	for _, c := range [][3]string{
		{key, `'upsert-kafka', 'topic' = 'q', 'properties.bootstrap.servers' = '127.0.0.1:1', 'key.format' = 'json',
			'value.format' = 'json'`, millis},
		{key, `'mysql-cdc', 'hostname' = '127.0.0.1', 'port' = '1', 'username' = 'u', 'password' = 'p', 'database-name' = 'd',
			'table-name' = 'q'`, millis},
		{key, `'mongodb-cdc', 'hosts' = '127.0.0.1:1', 'database' = 'd', 'collection' = 'q'`, millis},
		{"", `'rabbitmq', 'uri' = 'amqp://127.0.0.1:1', 'stream' = 'q', 'format' = 'json'`, millis},
		{"", `'redis', 'uri' = 'redis://127.0.0.1:1', 'stream' = 'q', 'scan.startup.mode' = 'specific-offset',
			'scan.startup.specific-offset' = '1-0'`, millis},
		{"", `'kinesis', 'stream' = 'q', 'aws.region' = 'us-east-1', 'aws.endpoint' = 'http://127.0.0.1:1', 'format' = 'json',
			'aws.credentials.provider' = 'BASIC', 'aws.credentials.basic.accesskeyid' = 'a', 'aws.credentials.basic.secretkey' = 'b',
			'scan.stream.initpos' = 'LATEST'`, "'source.init.timestamp' = '1970-01-02T00:00:00.000Z'"},
	} {
		o := runClauses(t, "CREATE TABLE q (_id STRING"+c[0]+") WITH ('connector' = "+c[1]+")",
			`CREATE MATERIALIZED TABLE a START_MODE = FROM_NOW AS TABLE q;
			CREATE MATERIALIZED TABLE b START_MODE = FROM_TIMESTAMP(TIMESTAMP '1970-01-02 00:00:00') AS TABLE q`)
		if o.err != nil || !strings.Contains(o.String(), c[2]) || strings.Contains(o.notes, "ignored") {
			t.Errorf("%s: %v\n%s%s", c[1], o.err, o.notes, o)
		}
	}
}
