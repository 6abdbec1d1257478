package api

import (
	"cmp"
	"slices"

	"github.com/weirstream/weir/actors"
	"github.com/weirstream/weir/connectors"
	"github.com/weirstream/weir/flow"
)

// A source tells how many records wait, but not since when. This file derives that from samples of the end of each split.
//
// For example, a split had 100 records at 12:00 and 150 at 12:01. If 120 have been read, the oldest unread record has waited since 12:01 at
// the latest. Each such sample is a mark, which is dropped when the reader has passed it.

// maxMarks bounds the samples of one backlog. Every second one is dropped beyond it.
const maxMarks = 128

// inputHistory holds the leader's observations of the input of one job.
type inputHistory struct {
	backlogs map[splitKey]*backlog
	// unreadable is since when a source has been unreachable or blocked; 0 if none is.
	unreadable flow.Time
	// late counts the late records of each subtask. lateAt is when a count last grew.
	late   map[flow.SubtaskID]int64
	lateAt flow.Time
}

type splitKey struct {
	vertex flow.VertexID
	id     string
}

// backlog has the times at which the unread records of a split were first seen.
type backlog struct {
	read, end int64 // positions at the last sample, in records
	marks     []backlogMark
}

// backlogMark says that a split had the records before end at some time.
type backlogMark struct {
	end int64
	at  flow.Time
}

func (in *inputHistory) sample(readings []actors.Reading, blocked bool, now flow.Time) {
	backlogs, late := map[splitKey]*backlog{}, map[flow.SubtaskID]int64{}
	for i := range readings {
		r := &readings[i]
		if before, seen := in.late[r.Subtask]; seen && r.LateDropped > before {
			in.lateAt = now
		}
		late[r.Subtask] = r.LateDropped
		for _, s := range r.Splits {
			if !s.Measured || r.Ended != 0 {
				continue
			}
			key := splitKey{r.Subtask.Vertex, s.ID}
			blocked = blocked || s.Pending == connectors.Unreachable
			switch b := in.backlogs[key]; {
			case s.Pending > 1: // a single one may be the marker of a Kafka transaction, which is never read
				backlogs[key] = cmp.Or(b, &backlog{})
				backlogs[key].sample(s.Records, s.Pending, now)
			case s.Pending < 0 && b != nil && s.Records == b.read:
				backlogs[key] = b
			}
		}
	}
	in.backlogs, in.late, in.unreadable = backlogs, late, cmp.Or(in.unreadable, now)
	if !blocked {
		in.unreadable = 0
	}
}

func (b *backlog) sample(read, pending int64, now flow.Time) {
	end := read + pending
	if read < b.read || end < b.end { // the count has restarted, or the reader has skipped offsets without records
		for i := range b.marks {
			b.marks[i].end += end - b.end
		}
	}
	b.read, b.end = read, end
	b.marks = slices.DeleteFunc(b.marks, func(m backlogMark) bool { return m.end <= read })
	if len(b.marks) == maxMarks {
		for i := range maxMarks / 2 {
			b.marks[i] = b.marks[2*i]
		}
		b.marks = b.marks[:maxMarks/2]
	}
	// Marks keep an even distance as the backlog ages, so that thinning leaves no wide gap among the old ones.
	if n := len(b.marks); n == 0 || end > b.marks[n-1].end && now-b.marks[n-1].at >= (now-b.marks[0].at)/maxMarks {
		b.marks = append(b.marks, backlogMark{end, now})
	}
}

// unreadSince returns when the oldest unread record was first seen, or when a source became unreadable if that is earlier. It is 0 if no
// input waits.
func (in *inputHistory) unreadSince() flow.Time {
	since := in.unreadable
	for _, b := range in.backlogs {
		since = min(cmp.Or(since, flow.MaxTime), b.marks[0].at)
	}
	return since
}
