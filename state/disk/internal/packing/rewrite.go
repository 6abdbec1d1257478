package packing

import (
	"cmp"
	"slices"

	"github.com/weirstream/weir/state"
)

// A checkpoint uploads some runs again, to merge small files and to free those that are mostly garbage. That work is
// bounded by what has changed, so that the duration of a checkpoint does not grow with the state.

const (
	// largeFile is from how many bytes in use a file is not merged with others.
	largeFile = 32 << 20
	// maxLargeFiles raises that size for a very large state.
	maxLargeFiles = state.MaxOlderFiles / 2
)

// rewrite says which uploaded runs a checkpoint uploads again: those outside of keep, and some of one file in keep.
type rewrite struct {
	keep     []state.SharedFile
	draining state.SharedFile // too large to be given up at once
	bytes    int64            // that are still to be taken from it
}

// planRewrite chooses the older files that a checkpoint builds on. It may rewrite as many bytes as the previous
// checkpoint has added, which keeps pace with the garbage.
func planRewrite(to state.RunTarget, runs []*Ref, slack int64) rewrite {
	live, share := map[state.SharedFile]int64{}, map[state.SharedFile]int64{}
	var total, added int64
	for _, r := range runs {
		if at := r.at.Load(); at != nil {
			live[at.in.SharedFile] += at.Size()
			share[at.in.SharedFile] = at.in.share
			if total += at.Size(); len(to.Older) > 0 && at.in.SharedFile == to.Older[0] {
				added = at.in.added
			}
		}
	}
	large := max(largeFile, total/maxLargeFiles)
	plan := rewrite{keep: worthKeeping(to, live, share, slack, large), bytes: max(2*large, added)}
	rest := slices.DeleteFunc(slices.Clone(to.Older), func(f state.SharedFile) bool { return live[f] == 0 || slices.Contains(plan.keep, f) })
	slices.SortStableFunc(rest, func(a, b state.SharedFile) int { return cmp.Compare(live[a], live[b]) })
	for len(rest) > 0 && (live[rest[0]] <= plan.bytes || len(plan.keep)+len(rest) > state.MaxOlderFiles) {
		plan.bytes, rest = plan.bytes-live[rest[0]], rest[1:]
	}
	if len(rest) > 0 {
		plan.keep, plan.draining = append(plan.keep, rest...), rest[0]
	}
	return plan
}

// worthKeeping is to.Keep, except that large files are given up only for their garbage.
func worthKeeping(to state.RunTarget, live, share map[state.SharedFile]int64, slack, large int64) []state.SharedFile {
	big, small := to, to
	big.Older = slices.DeleteFunc(slices.Clone(to.Older), func(f state.SharedFile) bool { return live[f] < large })
	small.Older = slices.DeleteFunc(slices.Clone(to.Older), func(f state.SharedFile) bool { return live[f] >= large })
	big.MaxFiles, small.MaxFiles = state.MaxOlderFiles, max(to.MaxFiles-len(big.Older), to.MaxFiles/2)
	return append(big.Keep(live, share, slack), small.Keep(live, share, slack)...)
}

// drains reports whether a run in a kept file is uploaded again.
func (r *rewrite) drains(at *location) bool {
	if r.bytes <= 0 || at.in.SharedFile != r.draining {
		return false
	}
	r.bytes -= at.Size()
	return true
}
