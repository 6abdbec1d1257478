package jobgraph

import "github.com/weirstream/weir/operators"

// Coordination gives a job an operators.Coordinator. Such a job is one region, its sources have no enumerators, and a
// new leader restarts it.
type Coordination struct {
	// UIDs are those of the operators for which the coordinator saves state. They include all sources.
	UIDs  []string
	Start func(ctx operators.CoordinatorContext) operators.Coordinator
}

// VertexOf returns the vertex whose first operator has this UID, or nil.
func (j *JobGraph) VertexOf(uid string) *Vertex {
	for _, v := range j.Vertices {
		if v.Steps[0].UID == uid {
			return v
		}
	}
	return nil
}
