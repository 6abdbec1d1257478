package jobgraph

import "github.com/weirstream/weir/flow"

// Regions cuts the job into the parts that fail and restart on their own: subtasks joined by channels are in one region.
// It returns the region of every subtask, numbered from 0 in the order of Subtasks.
func (j *JobGraph) Regions() (of map[flow.SubtaskID]int, count int) {
	all := j.Subtasks()
	parent := make(map[flow.SubtaskID]flow.SubtaskID, len(all))
	for _, s := range all {
		if parent[s] = s; j.Coordination != nil {
			parent[s] = all[0]
		}
	}
	find := func(s flow.SubtaskID) flow.SubtaskID {
		for parent[s] != s {
			parent[s] = parent[parent[s]]
			s = parent[s]
		}
		return s
	}
	for _, e := range j.Edges {
		if j.Staged { // files join nothing
			break
		}
		join := func(from, to int) {
			parent[find(flow.SubtaskID{Vertex: e.From, Index: from})] = find(flow.SubtaskID{Vertex: e.To, Index: to})
		}
		p, q := j.Vertices[e.From].Parallelism, j.Vertices[e.To].Parallelism
		for i := range q {
			from, to := j.producers(e, i)
			if !e.Pointwise() {
				to = 1 // all to all: the first of each side with everybody of the other says it, not every pair
			}
			for k := from; k < to; k++ {
				join(k, i)
			}
		}
		for i := range p {
			if !e.Pointwise() {
				join(i, 0)
			}
		}
	}
	of = make(map[flow.SubtaskID]int, len(all))
	roots := map[flow.SubtaskID]int{}
	for _, s := range all {
		r, seen := roots[find(s)]
		if !seen {
			r = len(roots)
			roots[find(s)] = r
		}
		of[s] = r
	}
	return of, len(roots)
}
