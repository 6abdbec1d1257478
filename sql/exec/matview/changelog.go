package matview

import (
	"fmt"

	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/operators"
	"github.com/weirstream/weir/sql/exec/opspec"
	"github.com/weirstream/weir/sql/exec/rowdata"
)

// logState is the name of the state with the pages of the change log.
const logState = "changes"

const (
	// logPageBytes of changes fill a page.
	logPageBytes = 16 << 10
	// entryOverhead is about the memory that a page, or a changed key, takes beside its data.
	entryOverhead = 64
)

// logHeader describes the log of one subtask.
type logHeader struct {
	first, next int64 // the pages are first to next-1
	size        int64 // of those pages, in bytes
	// digest identifies the history of the subtask's rows. Each page is hashed into it, and a gap replaces it.
	digest int64
}

func (h *logHeader) fields() []*int64 { return []*int64{&h.first, &h.next, &h.size, &h.digest} }

// logPage precedes the changes in a page. A change is two stored rows: the row before, and the row after. One that does not
// exist is empty, and has no copies.
type logPage struct {
	since   int64 // the changes follow the barrier of this checkpoint, and precede the next one
	written int64 // in processing time
	digest  int64 // of the log before this page
}

func (p *logPage) fields() []*int64 { return []*int64{&p.since, &p.written, &p.digest} }

// changeLog keeps the recent changes of one subtask's rows, within a size and an age.
type changeLog struct {
	pages
	logHeader
	limit     int64 // for size
	retention flow.Time

	since   flow.CheckpointID // the last barrier
	changes []byte            // for the next page
	// gap says that changes since that barrier are missing. The rest is then not recorded either, which keeps a bulk load cheap.
	gap bool

	traces []loggedTrace // they follow the header in its page
}

func openChangeLog(ctx *operators.Context, spec *opspec.ServingSpec, storeFormat string) (_ *changeLog, err error) {
	l := &changeLog{limit: spec.LogBytes / int64(ctx.Parallelism), retention: spec.LogRetention, since: ctx.RestoredCheckpoint}
	if l.pages, err = openPages(ctx, logState, storeFormat); err != nil {
		return nil, err
	}
	if header := l.get(headerPage); header != "" {
		cutInts(header, l.fields()...)
	} else {
		l.first, l.next, l.gap = headerPage+1, headerPage+1, true
	}
	return l, nil
}

func (l *changeLog) add(before, after storedRow) {
	if l.gap {
		return
	}
	l.changes = appendRowEntry(appendRowEntry(l.changes, &before), &after)
	if len(l.changes) >= logPageBytes {
		l.writePage()
		l.expire()
	}
}

func (l *changeLog) writePage() {
	head := logPage{since: int64(l.since), written: int64(l.ctx.Clock.Now()), digest: l.digest}
	page := append(appendInts(nil, head.fields()...), l.changes...)
	l.put(l.next, page)
	l.next++
	l.size += int64(len(page)) + entryOverhead
	l.digest, l.changes = int64(flow.HashBytes(page)), l.changes[:0]
}

// expire deletes the oldest pages while the log is too large or they are too old, and all pages after a gap. Changes since the
// last barrier are never too old, because no reader has had the chance to get them.
func (l *changeLog) expire() {
	for oldest := int64(l.ctx.Clock.Now() - l.retention); l.first < l.next; l.first++ {
		var head logPage
		page := l.get(l.first)
		cutInts(page, head.fields()...)
		unread := head.since == int64(l.since)
		if !l.gap && l.size <= l.limit && (unread || head.written >= oldest) {
			return
		}
		l.gap = l.gap || unread
		l.size -= int64(len(page)) + entryOverhead
		l.remove(l.first)
	}
}

// seal makes the pages complete for a checkpoint. It writes nothing if the log has not changed.
func (l *changeLog) seal(checkpoint flow.CheckpointID) {
	l.gap = l.gap || checkpoint <= l.since // readers search the pages by their checkpoints
	if len(l.changes) > 0 && !l.gap {
		l.writePage()
	}
	l.expire()
	if l.gap {
		c := l.ctx
		l.digest = int64(flow.HashString(fmt.Sprintln(l.digest, c.Job, c.Run, c.Attempt, c.Subtask, checkpoint, int64(c.Clock.Now()))))
	}
	if header := l.appendTraces(appendInts(nil, l.fields()...)); rowdata.View(header) != l.get(headerPage) {
		l.put(headerPage, header)
	}
	l.since, l.changes, l.gap = checkpoint, nil, false
}
