// Package sqltext quotes names and strings for statements in Flink's dialect.
package sqltext
