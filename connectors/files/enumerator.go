package files

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/weirstream/weir/connectors"
	"github.com/weirstream/weir/connectors/framing"
	"github.com/weirstream/weir/filesystem"
	"github.com/weirstream/weir/flow"
)

// inProgress ends the names of files that are still being written.
const inProgress = filesystem.InProgress

// enumerator finds files and cuts them into splits. A bounded one looks once; one that watches keeps what it has taken for as
// long as the files are there, and for a while after that.
type enumerator struct {
	path    string
	options options
	kind    kind
	arrays  bool
	parts   func(f framing.File) []span      // of containers
	times   func(f framing.File) []timedSpan // nil without HoldWatermark
	done    bool
	taken   map[string]taken
	waiting map[string]waiting
	turns   int64 // how many rotated files there were: it tells apart splits of one name
	pause   int   // discoveries that Monitor leaves out before the next look
	failed  error // of a peek in this discovery

	missing  missingFiles
	snapshot []byte // nil after each look
}

func (e *enumerator) Assignment() connectors.Assignment { return connectors.Pull }

func (e *enumerator) Discover(ctx context.Context) (fresh []connectors.Split, done bool, err error) {
	if e.done {
		return nil, true, nil
	}
	e.missing.now++
	if e.pause > 0 && len(e.waiting) == 0 {
		e.pause--
		return nil, false, nil
	}
	e.pause, e.failed, e.snapshot = int(e.options.monitor/time.Second)-1, nil, nil
	found, err := find(ctx, e.path, &e.options)
	if err != nil && e.tolerates(ctx, err) {
		return nil, false, nil
	}
	if err != nil {
		return nil, false, err
	}
	if e.options.watch {
		fresh, err = e.watch(ctx, found)
		if errors.Is(err, fs.ErrNotExist) && e.tolerates(ctx, err) { // a file has vanished since the listing
			return nil, false, nil
		}
		return e.hold(ctx, fresh), false, err
	}
	if len(e.taken)+len(e.missing.files) > 0 { // restored from a source that watched, so only the rest is read
		if fresh, err = e.watch(ctx, found); err != nil {
			return nil, false, err
		}
		found = nil
	}
	for _, f := range found {
		if err := ctx.Err(); err != nil {
			return nil, false, err
		}
		print, err := f.print(f.info.Size())
		if err != nil {
			return nil, false, err
		}
		if fresh, err = e.cut(fresh, f, "", 0, f.info.Size(), print); err != nil {
			return nil, false, err
		}
	}
	if e.failed != nil {
		return nil, false, e.failed
	}
	e.done = true
	return e.hold(ctx, fresh), true, nil
}

func (f found) print(size int64) (uint64, error) {
	if v, ok := f.info.(filesystem.Versioned); ok {
		return printOfVersion(v), nil
	}
	in, err := os.Open(f.name)
	if err != nil {
		return 0, fmt.Errorf("files: %w", err)
	}
	defer in.Close()
	print, err := printOf(in, size)
	if err != nil {
		return 0, fmt.Errorf("files: %s was truncated while it was being examined: %w", f.name, err)
	}
	return print, nil
}

// cut appends the splits of one file from a position to its end. size is how much of it counts.
func (e *enumerator) cut(splits []connectors.Split, f found, turn string, from, size int64, print uint64) ([]connectors.Split, error) {
	add := func(id string, s splitState) error {
		if len(splits) >= maxSplits {
			return fmt.Errorf("files: %s has more than %d splits; use a larger SplitSize or fewer files", e.path, maxSplits)
		}
		s.path, s.size, s.print = f.name, size, print
		splits = append(splits, connectors.Split{ID: id, State: s.encode(), Watermark: flow.MinTime})
		return nil
	}
	first := framing.Position{Line: 1}
	if from > 0 {
		first = framing.Position{Pos: from}
	}
	if e.kind == containers {
		for _, p := range e.partsOf(f, size) {
			s := splitState{end: p.to, Position: framing.Position{Pos: p.from, Skip: true}}
			if err := add(fmt.Sprintf("%s%s:%d-%d", f.name, turn, p.from, p.to), s); err != nil {
				return nil, err
			}
		}
		return splits, nil
	}
	switch members := e.membersOf(f, size); {
	case members != nil:
		for _, m := range members {
			if err := add(f.name+"/"+m, splitState{member: m, end: unlimited, Position: first}); err != nil {
				return nil, err
			}
		}
		return splits, nil
	case framing.CompressionByName(f.name) != framing.Plain:
		return splits, add(f.name+turn, splitState{end: unlimited, Position: first})
	case size == from:
		return splits, nil
	case e.kind == csvRecords && from == 0:
		return splits, add(f.name+turn, splitState{end: unlimited, Position: first})
	case e.kind == csvRecords || size-from > e.options.splitSize && !e.divisible(f, size):
		return splits, add(fmt.Sprintf("%s%s:%d-%d", f.name, turn, from, size), splitState{end: unlimited, Position: first})
	}
	for start := from; start < size; start += e.options.splitSize {
		end := min(size, start+e.options.splitSize)
		s := splitState{end: end, Position: first}
		if start > from {
			// The line that begins at start is ours: its predecessor's end is the byte before.
			s.Position = framing.Position{Pos: start - 1, Skip: true}
		}
		if from == 0 && end == size && start == 0 {
			s.end = unlimited // whatever is in it
		}
		if err := add(fmt.Sprintf("%s%s:%d-%d", f.name, turn, start, end), s); err != nil {
			return nil, err
		}
		if end == size {
			break
		}
	}
	return splits, nil
}

// peek looks into a file. If it cannot be read, what was seen does not count, and the discovery fails.
func (e *enumerator) peek(f found, size int64, look func(in *input)) {
	in, err := openInput(f.name, size)
	if err == nil {
		look(in)
		err = errors.Join(in.failed, in.Close())
	}
	if e.options.watch && (errors.Is(err, fs.ErrNotExist) || errors.Is(err, errChanged)) {
		return // it was rotated, and the reader looks for it
	}
	e.failed = cmp.Or(e.failed, err)
}

// partsOf divides a container: as it can be, or into ranges of bytes.
func (e *enumerator) partsOf(f found, size int64) []span {
	if size == 0 {
		return nil
	}
	parts := []span{{0, unlimited}}
	if !inBucket(f.name) || size > e.options.splitSize { // a request for each small object would hold up the start
		e.peek(f, size, func(in *input) { parts = e.parts(in.file) })
	}
	if parts != nil {
		return parts
	}
	for from := int64(0); from < size; from += e.options.splitSize {
		parts = append(parts, span{from, min(size, from+e.options.splitSize)})
	}
	return parts
}

// divisible reports whether reading a file can begin at any of its lines.
func (e *enumerator) divisible(f found, size int64) (is bool) {
	if e.kind == containers {
		return false
	}
	e.peek(f, size, func(in *input) {
		if is = in.look("", e.options.charset, headSize) == nil && in.layout.Seekable(); is && e.kind == jsonValues {
			_, values := framing.ValuesAt(in.layout.Head, in.layout.Whole, e.arrays)
			is = !values
		}
	})
	return is
}

var archiveName = regexp.MustCompile(`(?i)\.(zip|tar(\.\w+)?|t(gz|bz|bz2|xz|zst))$`)

// membersOf lists the files of an archive; nil for another file.
func (e *enumerator) membersOf(f found, size int64) (members []string) {
	if archiveName.MatchString(f.name) {
		e.peek(f, size, func(in *input) {
			if all, err := framing.Members(in.file); err == nil && !slices.Equal(all, []string{""}) { // the reader reports a damaged archive
				members = all
			}
		})
	}
	return members
}

func (e *enumerator) Close() error { return nil }

func isGzip(name string) bool { return strings.HasSuffix(name, ".gz") }
