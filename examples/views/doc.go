// Package views counts the page views of a shop, reading from one Kafka topic and writing to another.
//
// All of it is in job.go. Build is called before the job starts.
package views
