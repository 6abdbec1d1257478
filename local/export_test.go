package local

// HeapBytes asks the subtasks to measure their memory, and returns the last measurement.
func (x *Execution) HeapBytes() (bytes int64) {
	x.env.Heap.Measure()
	for _, j := range x.env.Heap.Jobs() {
		bytes += j.Bytes
	}
	return bytes
}
