// Package drills causes incidents on real nodes, and checks what an operator would see. It has only tests, which make drills runs.
//
// In each drill, a real Prometheus with docs/alerts.yml must raise the right alert, and the first line of weir why must name the cause.
// The alert's link must lead to a section of the manual that has the remedy. The drill then applies that, and the alert must end.
// Many drills run at once, with a trickle of records. Most share one node, and those that harm a node have their own cluster.
//
// Reading order: drills_test.go (the steps), scene_test.go (what an incident can use), jobs_test.go, databases_test.go, streams_test.go,
// store_test.go and nodes_test.go (the incidents), calm_test.go (a period without any), cluster_test.go and prometheus_test.go.
// Invariants:
//
//	I1  The rules differ from the published ones only by one factor for all durations, and another for the size of a slot.
//	I2  The nodes are the ordinary binary, whose own thresholds are not scaled.
package drills
