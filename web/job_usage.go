package web

// JobUsage is the CPU and memory that a job's subtasks use, and the time that they wait for a core.
type JobUsage struct {
	// Cores is the CPU time per second, over the last seconds. It excludes background work, such as garbage collection.
	Cores float64 `json:"cores"`
	// Waiting is the largest share of the last seconds, 0 to 1, in which one of its subtasks had work and waited for a turn.
	Waiting float64 `json:"waiting"`
	// CPUTime and WaitTime are sums over its subtasks in milliseconds. A subtask that moves to another process starts at 0.
	CPUTime  int64 `json:"cpu-time"`
	WaitTime int64 `json:"wait-time"`
	// Memory is an estimate of what its operators hold.
	Memory int64 `json:"memory-bytes"`
	// Nodes are those that run its subtasks, ordered by name.
	Nodes []JobNodeUsage `json:"nodes"`
}

// JobNodeUsage is the part of a JobUsage on one node.
type JobNodeUsage struct {
	TaskManager string  `json:"taskmanager"`
	Cores       float64 `json:"cores"`
	Waiting     float64 `json:"waiting"`
	Memory      int64   `json:"memory-bytes"`
	// NodeCores is the number of cores that the node has.
	NodeCores int `json:"node-cores"`
}
