// Package javatext has string functions with the results of Java's, on UTF-8. SQL's functions are built on them, so
// that they agree with Flink's.
//
// case.go converts case, charset.go converts character sets, and url.go parses and encodes URLs. ascii.go counts, cuts
// and hashes strings eight bytes at a time. All functions are pure, and know nothing of SQL's types or NULL. The tests
// of sql/expr compare the results with those of the JDK.
package javatext
