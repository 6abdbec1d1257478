package files

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"slices"

	"github.com/weirstream/weir/connectors"
	"github.com/weirstream/weir/filesystem"
)

// How long a source that watches waits, in discoveries, which are about a second apart.
const (
	// busyLooks is after how many changes a new file is taken for one that will go on growing.
	busyLooks = 5
	// settledLooks is after how many looks without a change a last line without a line end is complete. Network file systems
	// may show an old size for a minute.
	settledLooks = 60
	// maxLost is how many files that are gone are looked for under another name after one discovery.
	maxLost = 16
)

// look is how a file looked at a discovery.
type look struct {
	size    int64
	changed int64
}

func lookOf(info fs.FileInfo) look { return look{info.Size(), info.ModTime().UnixNano()} }

// waiting is a new file that is not taken yet.
type waiting struct {
	last    look
	changes int
}

// wasWhole is the size of a taken file that is never read on: it is compressed, or one JSON value.
const wasWhole = -1

// taken is a file of which splits were made.
type taken struct {
	size  int64  // up to where
	print uint64 // with wasWhole, the size of a filesystem.Appendable file, else 0
	turn  int64  // which of the files of this name it is
	// content is the print of a wasWhole file, or 0 if that is not known. With modified, it identifies a file that was missing.
	content  uint64
	modified int64

	last  look
	still int         // looks without a change
	info  fs.FileInfo // nil after a restore
}

// lost is a taken file that is not under its name any more.
type lost struct {
	taken
	name     string
	replaced bool // by another file, or by nothing in the same one
	rotated  bool // its content is under a name that path does not stand for
}

func (t taken) suffix() string {
	if t.turn == 0 {
		return ""
	}
	return fmt.Sprintf("#%d", t.turn)
}

// watch makes splits of new files, and of the new lines of known ones. Without the option Watch, this is the last look, and waits
// for nothing.
func (e *enumerator) watch(ctx context.Context, all []found) (fresh []connectors.Split, err error) {
	next, wait := map[string]taken{}, map[string]waiting{}
	var news []found
	var gone []lost
	there := map[string]bool{}
	for _, f := range all {
		if err := ctx.Err(); err != nil {
			return nil, err
		}
		there[f.name] = true
		t, known := e.taken[f.name]
		if !known {
			if t, known, err = e.missing.returned(f); err != nil {
				return nil, err
			}
		}
		switch {
		case !known:
			news = append(news, f)
		case t.size == wasWhole && t.print != 0 && uint64(f.info.Size()) > t.print:
			return nil, &changedError{fmt.Sprintf("%s had %d bytes when it was read and has %d now: write files under a hidden name, "+
				"and rename them when they are complete", f.name, t.print, f.info.Size())}
		case t.size == wasWhole || lookOf(f.info) == t.last || e.continues(f, t):
			if fresh, next[f.name], err = e.readOn(fresh, f, t); err != nil {
				return nil, err
			}
		default:
			news, gone = append(news, f), append(gone, lost{taken: t, name: f.name, replaced: true})
		}
	}
	absent := map[string]taken{}
	for _, name := range sortedNames(e.taken) {
		t := e.taken[name]
		if there[name] {
			continue
		}
		if absent[name] = t; t.size != wasWhole {
			gone = append(gone, lost{taken: t, name: name})
		}
	}
	for _, f := range news {
		i, err := renamed(f, gone)
		if err != nil {
			return nil, err
		}
		if i >= 0 {
			if fresh, next[f.name], err = e.readOn(fresh, f, gone[i].taken); err != nil {
				return nil, err
			}
			delete(absent, gone[i].name)
			gone = append(gone[:i:i], gone[i+1:]...)
			continue
		}
		_, again := e.taken[f.name]
		if fresh, err = e.welcome(fresh, f, again, next, wait); err != nil {
			return nil, err
		}
	}
	if len(gone) <= maxLost {
		if fresh, err = e.follow(fresh, gone, next); err != nil {
			return nil, err
		}
	}
	if e.failed != nil {
		return nil, e.failed
	}
	e.warnOfReplaced(gone)
	e.taken, e.waiting = next, wait
	e.missing.update(e.path, len(all), absent, next)
	return fresh, nil
}

// warnOfReplaced logs a file that has other content now, unless the old content was found under another name, as after a rotation.
func (e *enumerator) warnOfReplaced(gone []lost) {
	i := slices.IndexFunc(gone, func(l lost) bool { return l.replaced && !l.rotated })
	if i >= 0 {
		e.missing.warn("a watched file was rewritten, and is read again from its start, including any old rows", "file", gone[i].name)
	}
}

// continues reports whether f starts with what was read of t. If f cannot be read, that is no sign of another file, and the discovery
// fails.
func (e *enumerator) continues(f found, t taken) bool {
	if t.size == 0 || f.info.Size() < t.size {
		return t.size == 0
	}
	print, err := f.print(t.size)
	if !errors.Is(err, io.EOF) { // or it was truncated since the listing
		e.failed = cmp.Or(e.failed, err)
	}
	return print == t.print
}

// renamed returns which of the lost files f is; -1 for none.
func renamed(f found, gone []lost) (int, error) {
	for i, l := range gone {
		if f.name == l.name || f.info.Size() < l.size || !l.replaced && l.info != nil && !os.SameFile(l.info, f.info) {
			continue
		}
		if same, err := isSame(f.name, l.size, l.print); same || err != nil {
			return i, err
		}
	}
	return -1, nil
}

// follow reads on in files that were renamed to something that path does not stand for, until they are still.
func (e *enumerator) follow(fresh []connectors.Split, gone []lost, next map[string]taken) ([]connectors.Split, error) {
	for i, l := range gone {
		name, err := rotated(l.name, l.size, l.print)
		if err != nil {
			return nil, err
		}
		gone[i].rotated = name != ""
		if _, known := next[name]; known || name == "" || l.still > settledLooks {
			continue
		}
		info, err := os.Stat(name)
		if err != nil { // if it was rotated again, the next discovery finds it
			return nil, fmt.Errorf("files: %w", err)
		}
		if fresh, next[name], err = e.readOn(fresh, found{name, info}, l.taken); err != nil {
			return nil, err
		}
	}
	return fresh, nil
}

// readOn makes splits of what was added to a file.
func (e *enumerator) readOn(fresh []connectors.Split, f found, t taken) ([]connectors.Split, taken, error) {
	now := lookOf(f.info)
	t.modified = modifiedOf(f)
	if t.size == wasWhole {
		if now != t.last { // it may have been taken while it was still copied
			t.last = now
			t.content, _ = f.print(now.size) // 0 if it cannot be read
		}
		return fresh, t, nil
	}
	if t.info = f.info; now == t.last {
		t.still++
	} else {
		t.last, t.still = now, 0
	}
	if now.size <= t.size || e.options.watch && t.still > 0 && t.still != settledLooks {
		return fresh, t, nil
	}
	end := now.size
	if t.still == 0 && e.options.watch {
		var err error
		if end, err = lastLineEnd(f.name, t.size, now.size); err != nil || end == t.size {
			return fresh, t, err
		}
	}
	print, err := f.print(end)
	if err != nil {
		return fresh, t, err
	}
	fresh, err = e.cut(fresh, f, t.suffix(), t.size, end, print)
	t.size, t.print = end, print
	return fresh, t, err
}

// welcome takes a new file once it looks complete, or as one that will go on growing.
func (e *enumerator) welcome(fresh []connectors.Split, f found, again bool, next map[string]taken, wait map[string]waiting) ([]connectors.Split, error) {
	now := lookOf(f.info)
	_, appendable := f.info.(filesystem.Appendable)
	if appendable && now.size == 0 { // it may still be open
		return fresh, nil
	}
	w, known := e.waiting[f.name]
	still := known && w.last == now || inBucket(f.name) || !e.options.watch // an object appears whole
	if !still {
		w.last, w.changes = now, w.changes+1
		if w.changes <= busyLooks || !e.grows(f) {
			wait[f.name] = w
			if again { // so that it is known that there was another one
				e.turns++
			}
			return fresh, nil
		}
	}
	t := taken{turn: e.turns}
	if m, was := e.missing.files[f.name]; was { // the splits of that file may still wait, and need other IDs
		t.turn = max(t.turn, m.turn+1)
	}
	if e.grows(f) {
		if still && e.options.monitor > 0 {
			t.last, t.still = now, settledLooks-1
		}
		var err error
		fresh, t, err = e.readOn(fresh, f, t)
		next[f.name] = t
		return fresh, err
	}
	print, err := f.print(now.size)
	if err != nil {
		return fresh, err
	}
	whole := taken{size: wasWhole, turn: t.turn, content: print, modified: modifiedOf(f), last: now}
	if appendable {
		whole.print = uint64(now.size)
	}
	next[f.name] = whole
	return e.cut(fresh, f, t.suffix(), 0, now.size, print)
}

// grows reports whether what is added to a file can be read by itself.
func (e *enumerator) grows(f found) bool {
	return !inBucket(f.name) && e.membersOf(f, f.info.Size()) == nil && e.divisible(f, f.info.Size())
}

// lastLineEnd returns where the last whole line between two positions of a file ends; from if there is none.
func lastLineEnd(name string, from, size int64) (int64, error) {
	f, err := os.Open(name)
	if err != nil {
		return 0, fmt.Errorf("files: %w", err)
	}
	defer f.Close()
	window := make([]byte, min(headSize, size-from))
	for end := size; end > from; {
		b := window[:min(int64(len(window)), end-from)]
		if n, err := f.ReadAt(b, end-int64(len(b))); n < len(b) {
			return 0, fmt.Errorf("files: %s was truncated while it was being examined: %w", name, err)
		}
		end -= int64(len(b))
		if i := bytes.LastIndexByte(b, '\n'); i >= 0 {
			return end + int64(i) + 1, nil
		}
	}
	return from, nil
}
