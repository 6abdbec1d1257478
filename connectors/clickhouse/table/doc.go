// Package table registers the SQL connector 'clickhouse'. clickhouse.go has its options, and maps rows to the sink of package clickhouse.
package table
