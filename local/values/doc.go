// Package values contains only tests. They run operators on records that are easy to mishandle: floats that are not
// equal to themselves, or equal but encoded differently, and records whose copies share memory. Each operator is
// compared with a simple model.
//
// Reading order: record_test.go, models_test.go, queries_test.go, and values_test.go, which runs them. go test
// ./local/values -value-seeds=1000 runs more jobs.
package values
