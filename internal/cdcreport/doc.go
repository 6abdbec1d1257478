// Package cdcreport has what package pipeline reports about a job to the node: the status of its tables, and their comparison with their
// targets. A lean binary has these types without any connector.
package cdcreport
