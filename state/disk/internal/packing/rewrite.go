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
	files    map[*sharedFile]*fileUse
	keep     []state.SharedFile
	draining state.SharedFile // too large to be given up at once
	bytes    int64            // that are still to be taken from it
}

// planRewrite chooses the older files that a checkpoint builds on. It may rewrite as many bytes as the previous
// checkpoint has added, which keeps pace with the garbage.
func planRewrite(to state.RunTarget, runs []*Ref, slack int64) rewrite {
	files := usesOf(runs)
	live, share := map[state.SharedFile]int64{}, map[state.SharedFile]int64{}
	var total, added int64
	for in, use := range files {
		live[in.SharedFile] += use.bytes
		share[in.SharedFile], total = in.share, total+use.bytes
		if len(to.Older) > 0 && in.SharedFile == to.Older[0] {
			added = in.added
		}
	}
	large := max(largeFile, total/maxLargeFiles)
	plan := rewrite{files: files, keep: worthKeeping(to, live, share, slack, large), bytes: max(2*large, added)}
	rest := slices.DeleteFunc(slices.Clone(to.Older), func(f state.SharedFile) bool { return live[f] == 0 || slices.Contains(plan.keep, f) })
	slices.SortStableFunc(rest, func(a, b state.SharedFile) int { return cmp.Compare(live[a], live[b]) })
	for len(rest) > 0 && (live[rest[0]] <= plan.bytes || len(plan.keep)+len(rest) > state.MaxOlderFiles) {
		plan.bytes, rest = plan.bytes-live[rest[0]], rest[1:]
	}
	if len(rest) > 0 {
		plan.keep, plan.draining = append(plan.keep, rest...), rest[0]
	}
	for in, use := range files {
		use.number = 1 + slices.Index(plan.keep, in.SharedFile)
	}
	return plan
}

// fileUse is the part that an older file has in a checkpoint.
type fileUse struct {
	bytes  int64 // of live runs
	number int   // as an Extent's File; 0 if it is not kept
}

func usesOf(runs []*Ref) map[*sharedFile]*fileUse {
	files := map[*sharedFile]*fileUse{}
	for i, r := range runs {
		Prefetch(runs[i:])
		if at := r.at.Load(); at != nil {
			use := files[at.in]
			if use == nil {
				use = new(fileUse)
				files[at.in] = use
			}
			use.bytes += at.Size()
		}
	}
	return files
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
