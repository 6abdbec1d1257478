// Package table registers the SQL connectors kafka and upsert-kafka, and topics as a destination of dead letters.
//
// Read options.go, kafka.go, then keys.go and kafkametadata.go. catalog.go and catalogedit.go are the catalog type
// kafka, and infer.go samples a topic.
// The planner runs it through package connector. docs/reference/options.md lists the options.
package table
