package settings

import "time"

// Queries holds weir.query.*. The sizes are in bytes, and 0 derives them from the node's memory limit.
type Queries struct {
	Memory, Disk int64
	QueueTime    time.Duration
}

func queryRows() []row {
	const prefix = "weir.query."
	return []row{
		{name: prefix + "memory.size", doc: "Memory for all queries that a node runs for its clients. With 0, a quarter of the node's " +
			"memory limit, or less beside a large budget for state.",
			field: size(0, maxManaged, func(s *Settings) *int64 { return &s.Queries.Memory })},
		{name: prefix + "disk.size", doc: "Temporary files of all those queries. With 0, eight times the node's memory limit. They " +
			"never take more than half of the free space.", field: size(0, maxDiskLimit, func(s *Settings) *int64 { return &s.Queries.Disk })},
		{name: prefix + "queue-timeout", doc: "How long a query waits for memory before it fails.",
			field: duration(time.Second, longest, func(s *Settings) *time.Duration { return &s.Queries.QueueTime })},
	}
}
