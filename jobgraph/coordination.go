package jobgraph

import (
	"slices"

	"github.com/weirstream/weir/operators"
)

// Coordination gives a job an operators.Coordinator. Such a job is one region, and a new leader restarts it.
type Coordination struct {
	// UIDs are those of the operators for which the coordinator saves state. A source among them has no enumerator.
	UIDs  []string
	Start func(ctx operators.CoordinatorContext) operators.Coordinator
}

// Covers reports whether the coordinator saves state for an operator. c may be nil.
func (c *Coordination) Covers(uid string) bool { return c != nil && slices.Contains(c.UIDs, uid) }

// VertexOf returns the vertex whose first operator has this UID, or nil.
func (j *JobGraph) VertexOf(uid string) *Vertex {
	for _, v := range j.Vertices {
		if v.Steps[0].UID == uid {
			return v
		}
	}
	return nil
}
