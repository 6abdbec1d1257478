// Package sqlsuite runs the queries of sql/suite in every configuration. It has only tests, and stands here because it
// starts nodes. "The SQL suite" in docs/internals/hacking.md describes the files.
//
// Each configuration checks that it was really in effect, so that it cannot decay into the default.
//
// Reading order: suite_test.go, cases_test.go, configurations_test.go. Then local_test.go and restore_test.go with
// source_test.go, cluster_test.go, and clients_test.go. result_test.go turns rows into text.
package sqlsuite
