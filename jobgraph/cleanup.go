package jobgraph

// Cleaners are the sinks that have a CleanUp.
func (j *JobGraph) Cleaners() (all []*Node) {
	for _, n := range j.graph.Nodes {
		if n.CleanUp != nil {
			all = append(all, n)
		}
	}
	return all
}
