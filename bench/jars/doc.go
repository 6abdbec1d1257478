// Command jars runs the same job jars on Weir and on Apache Flink: the DataStream programs of bench/flink for their CPU
// time, and the job of bench/recovery for the time after a worker is killed. Everything is in main.go.
//
//	I1  CPU time is that of all processes, less that of a job with one event. It includes the JIT compiler's.
//	I2  A query counts only if both engines report the same number of rows and the same hash.
package main
