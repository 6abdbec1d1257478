package remote

import (
	"bytes"
	"cmp"
	"encoding/binary"
	"errors"
	"slices"

	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/sql/column"
	"github.com/weirstream/weir/sql/exec"
	"github.com/weirstream/weir/sql/exec/rowdata"
	"github.com/weirstream/weir/state"
)

// This file stores and restores a Queue.
//
// At a barrier, the subtasks have emitted different watermarks, and a restore starts them all from the oldest. So each
// row is stored with the watermark that preceded it. Otherwise a late row could reopen a window that its subtask has
// already emitted.

const (
	// queuedState is the section with the rows that have no result yet: batches, each after its watermark.
	queuedState = "worker.queue"
	// watermarkState is the section with the newest watermark of the input.
	watermarkState, watermarkFormat = "worker.watermark", "time1"
)

// format returns the format of queuedState.
func (p *Queue) format() string {
	return "queue1:" + p.Form.Fingerprint() + rowdata.ShortenFormat(p.Columns)
}

// Snapshot implements operators.Operator. It stores the rows of the call in flight and the queued rows. Its sections
// are of the kind state.Split: after a rescale, restore decides which subtask takes what.
func (p *Queue) Snapshot(s *state.Snapshot, b flow.Barrier) (err error) {
	p.Stopped = p.Stopped || b.Kind != flow.Periodic // any other barrier is the last of the job
	empty := p.Call.N+p.Waiting() == 0
	if p.Keys != nil || !empty {
		s.AddBytes(p.Ctx.Section(watermarkState, state.Split, watermarkFormat), binary.AppendVarint(nil, int64(p.inputWatermark)))
	}
	if empty {
		return nil
	}
	body, watermark := []byte(nil), p.watermarkBeforeCall
	// write encodes the rows from index at on, in batches that end at each of marks. Each batch is preceded by the latest
	// watermark before it. A mark's Rows is the number of rows before it.
	write := func(rows column.Batch, at int, marks []queuedWatermark) {
		for err == nil {
			for ; len(marks) > 0 && min(marks[0].Rows, rows.N) <= at; marks = marks[1:] {
				watermark = marks[0].Time
			}
			if at >= rows.N {
				return
			}
			to := min(rows.N, at+column.BatchRows)
			if len(marks) > 0 {
				to = min(to, marks[0].Rows)
			}
			rows.Rows = p.span(at, to) // selects the rows to encode
			at = to
			body, err = column.Codec{}.Append(binary.AppendVarint(body, int64(watermark)), &rows)
		}
	}
	write(p.Call, 0, p.CallMarks)
	write(p.rows, p.from, p.watermarks)
	s.AddBytes(p.Ctx.Section(queuedState, state.Split, p.format()), body)
	return err
}

// storedRows are rows of a snapshot, and the watermark that preceded them.
type storedRows struct {
	*column.Batch
	after flow.Time
}

// restoredInputWatermark returns the oldest input watermark among the old subtasks whose input this one takes over, or
// flow.MinTime if it is unknown.
func (p *Queue) restoredInputWatermark() (flow.Time, error) {
	oldest := flow.MaxTime
	err := p.Ctx.Restore.All(p.Ctx.UID, watermarkState, watermarkFormat, func(body []byte) error {
		t, n := binary.Varint(body)
		oldest = min(oldest, flow.Time(t))
		if n <= 0 {
			return state.ErrDamaged
		}
		return nil
	})
	if oldest == flow.MaxTime { // nothing was restored
		return flow.MinTime, err
	}
	rescaled := !p.Ctx.Restore.Kept
	if p.Keys == nil && rescaled { // without keys, a rescaled subtask has another input
		return flow.MinTime, err
	}
	return oldest, err
}

// restore queues the stored rows. After a rescale, keyed rows go to the subtask of their key, and others stay together.
func (p *Queue) restore() error {
	ctx := p.Ctx
	section := -1                                                  // the index of the current section
	part, parts := ctx.Restore.Share(ctx.Subtask, ctx.Parallelism) // without keys, the sections are dealt out in turn
	route := exec.Route{Form: rowdata.Project(p.Form, p.Keys), Columns: p.Keys}
	ownsKey := func(hash uint64) bool { return ctx.Groups.Contains(flow.KeyGroup(hash, ctx.MaxParallelism)) }
	var stored []storedRows
	err := ctx.Restore.All(ctx.UID, queuedState, p.format(), func(body []byte) (err error) {
		section++
		if p.Keys == nil && section%parts != part {
			return nil
		}
		body = bytes.Clone(body) // the batches outlive this call
		for len(body) > 0 {
			after, n := binary.Varint(body)
			if n <= 0 {
				return state.ErrDamaged
			}
			b := new(column.Batch)
			if body, err = (column.Codec{}).Read(body[n:], b); err != nil || len(b.Columns) != len(p.Form) {
				return errors.Join(state.ErrDamaged, err)
			}
			if p.Keys != nil {
				b = route.Select(b, ownsKey).(*column.Batch)
			}
			stored = append(stored, storedRows{b, flow.Time(after)})
		}
		return nil
	})
	limit, watermarkErr := p.restoredInputWatermark()
	if err = cmp.Or(err, watermarkErr); err != nil {
		return err
	}
	const splitsCalls = true // the rows after a restored watermark start a new call
	queueIfNewer := func(t flow.Time) {
		if t > max(p.inputWatermark, ctx.RestoredWatermark) {
			p.queueWatermark(flow.Watermark{Time: t}, splitsCalls)
		}
	}
	// Merge the rows of the old subtasks in the order of their watermarks. No watermark may exceed limit, or it would make
	// rows late that the input has yet to deliver.
	slices.SortStableFunc(stored, func(a, b storedRows) int { return cmp.Compare(min(a.after, limit), min(b.after, limit)) })
	for _, rows := range stored {
		queueIfNewer(min(rows.after, limit))
		p.add(rows.Batch, rowdata.RowsOf(rows.Batch))
	}
	queueIfNewer(limit)
	return nil
}
