// Package table registers the SQL connectors 'mongodb' and 'mongodb-cdc'.
//
// Reading order: options.go, table.go, cdc.go; decode.go and encode.go convert between BSON and SQL values. The planner
// runs the constructors, and subtasks run the conversions.
package table
