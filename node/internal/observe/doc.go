// Package observe shows what a process does: its actors, metrics, history, traces and profiles. It changes nothing,
// apart from the faults that an administrator injects into actors.
//
// A [Monitor] has the instruments of a process. The actors report the events of jobs to [Events], and the spans of
// traced records to the [Tracer]. [ActorTree] and [Metrics] collect their answers on request, and the [Recorder] keeps
// a history of samples. The HTTP API reads all of these, and [Reporters] send metrics and traces to other systems.
//
// monitor.go, actors.go, events.go, traces.go and reporters.go serve both nodes and worker processes. metrics.go,
// history.go and disks.go are for nodes, whose answers include those of their worker processes.
package observe
