// Package metrics represents the metrics of a process as families of samples, with the names that Flink uses.
//
// Components build families from their counters on demand; nothing here is called per record. Packages metrics/report
// and metrics/export write them in the formats of other tools. Start reading at family.go. Invariants:
//
//	I1  A family's samples have the same label names, in the same order, and no two have the same label values.
//	I2  The order of families and samples is deterministic.
package metrics
