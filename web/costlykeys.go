package web

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/internal/units"
	"github.com/weirstream/weir/operators"
)

// noKey is CostlyKey.Key for an operator without a key.
const noKey = "[]"

// costlyKeys has a finding for each operator in which a recent change has read many rows, the costliest first.
func costlyKeys(j *Job, now flow.Time) (all []Finding) {
	type located struct {
		CostlyKey
		vertex *Vertex
	}
	var keys []located
	for i := range j.Vertices {
		v := &j.Vertices[i]
		for s := range v.Subtasks {
			for _, k := range v.Subtasks[s].CostlyKeys {
				if now-k.At < operators.CostlyFor {
					keys = append(keys, located{k, v})
				}
			}
		}
	}
	slices.SortStableFunc(keys, func(a, b located) int { return cmp.Compare(b.Rows, a.Rows) })
	named := map[[2]string]bool{}
	for _, k := range keys {
		if id := [2]string{k.vertex.ID, k.Operator}; !named[id] {
			named[id], all = true, append(all, k.finding(k.vertex, now))
		}
	}
	return all
}

func (k CostlyKey) finding(v *Vertex, now flow.Time) Finding {
	change := "one change of key " + k.Key
	if k.Key == noKey {
		change = "one change"
	}
	return Finding{
		Kind: calm, Vertex: v.ID, Subject: k.Operator,
		Text: fmt.Sprintf("read %s rows for %s, %s ago.", units.Count(k.Rows), change, spanText(max(int64(now-k.At), 0))),
		More: "That is expected if as many results changed. Otherwise EXPLAIN marks the operator with changeCost.",
	}
}
