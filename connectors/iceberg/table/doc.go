// Package table registers the SQL connector 'iceberg' and the catalog type 'iceberg'. Their options are those of Iceberg's Flink
// integration.
//
// Reading order: options.go, table.go, catalog.go.
package table
