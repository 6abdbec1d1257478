// Package flink holds the Nexmark queries as Flink SQL, for all engines that run SQL. The rest of the directory is
// Java. Invariant:
//
//	I1  There is one copy of the SQL text: the resource file that the Flink runner uses.
package flink
