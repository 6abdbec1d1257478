package jobgraph

import (
	"slices"

	"github.com/weirstream/weir/operators"
)

// Coordination gives a job an operators.Coordinator. Such a job is one region.
type Coordination struct {
	// UIDs are those of the operators for which the coordinator saves state. A source among them has no enumerator.
	UIDs  []string
	Start func(ctx operators.CoordinatorContext) operators.Coordinator
	// Results is called on the master. What it returns gets the events for which IsResult is true, in place of the
	// coordinator. send is like CoordinatorContext.SendNow.
	Results  func(parallelismOf func(uid string) int, send func(to operators.Address, event []byte)) operators.Results
	IsResult func(event []byte) bool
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
