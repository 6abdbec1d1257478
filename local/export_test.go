package local

// LimitState leaves the tables of a job with a StateDir so many bytes of memory, which may be less than a Config allows.
func (x *Execution) LimitState(bytes int64) { x.disk.Budget().SetLimit(bytes) }

// HeapBytes asks the subtasks to measure their memory, and returns the last measurement.
func (x *Execution) HeapBytes() (bytes int64) {
	x.env.Heap.Measure()
	for _, j := range x.env.Heap.Jobs() {
		bytes += j.Bytes
	}
	return bytes
}
