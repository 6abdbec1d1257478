package files

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"strings"
	"time"

	"github.com/weirstream/weir/connectors"
	"github.com/weirstream/weir/connectors/format"
	"github.com/weirstream/weir/connectors/framing"
	"github.com/weirstream/weir/flow"
)

// reader opens splits, and keeps the window of a closed one for the next.
type reader[T any] struct {
	ctx     connectors.ReaderContext
	path    string // of the source
	options options
	reading reading[T]
	window  []byte
}

func (r *reader[T]) Open(s connectors.Split) (connectors.SplitReader[T], error) {
	state, err := decodeSplit(s.State)
	if err != nil {
		return nil, fmt.Errorf("files: the state of split %s: %w", s.ID, err)
	}
	if r.ctx.HoldWatermark != nil {
		r.ctx.HoldWatermark(state.limit())
	}
	sr := &splitReader[T]{reader: r, state: state}
	sr.in, err = openInput(state.path, state.size)
	if err == nil {
		err = sr.in.verify(state.print)
	}
	if r.options.watch && (errors.Is(err, fs.ErrNotExist) || errors.Is(err, errChanged) || errors.Is(err, fs.ErrPermission)) {
		err = sr.findRotated(err)
	}
	if err == nil && r.reading.kind == containers {
		return r.openContainer(s.ID, *sr)
	}
	if err == nil {
		err = sr.start()
	}
	if err == nil && sr.in != nil {
		err = sr.in.failed
	}
	if err != nil {
		return nil, errors.Join(err, sr.Close())
	}
	r.ctx.DescribeSplit(s.ID, sr.info())
	return sr, nil
}

func (r *reader[T]) Close() error { return nil }

// splitReader reads one split.
type splitReader[T any] struct {
	reader  *reader[T]
	state   splitState
	in      *input
	scanner *framing.Scanner // nil if nothing can be read
	decode  format.Decoder[T]
	refused *connectors.Reject // why, until it was reported
	waits   int                // looks for the rest of a file, since it grew
	v       T

	line, offset int64 // of v
}

// start looks at the text and goes to the split's position.
func (r *splitReader[T]) start() error {
	if r.refused != nil {
		return nil
	}
	o, reading := &r.reader.options, &r.reader.reading
	err := r.in.look(r.state.member, o.charset, headSize)
	if framing.IsFileError(err) {
		return fmt.Errorf("files: %w", err)
	}
	if err != nil {
		r.refuse(framing.Position{Line: 1}, nil, fmt.Errorf("%w; the file is not read", err))
		return nil
	}
	if !r.in.layout.Seekable() && r.state.old && !isGzip(r.state.path) {
		return r.startOver()
	}
	at, frame := framing.Position{Line: 1}, framing.Framer(framing.Lines{})
	switch {
	case reading.text != nil:
		t, err := reading.text(&r.in.layout)
		if err != nil {
			r.refuse(at, nil, fmt.Errorf("%w; the file is not read", err))
			return nil
		}
		r.decode, frame, at = t.Decode, t.Framer, cmp.Or(t.Start, at)
	case reading.kind == csvRecords:
		t, err := reading.table(r.in, r.state.member, o)
		if errors.Is(err, errNoRecords) {
			t.Start.Pos, err = r.state.end, nil
		}
		if err != nil {
			r.refuse(t.At, t.Header, fmt.Errorf("the header, so that the file is not read: %w", err))
			return nil
		}
		r.decode, frame, at = t.decode, t.CSV, t.Start
	case reading.kind == jsonValues:
		if start, ok := framing.ValuesAt(r.in.layout.Head, r.in.layout.Whole, reading.arrays); ok {
			frame = framing.Values{}
			at = framing.Position{Pos: start + int64(r.in.layout.Mark), Line: 1 + int64(strings.Count(string(r.in.layout.Head[:start]), "\n"))}
		}
	}
	if r.decode == nil && reading.kind != csvRecords {
		if r.decode, err = reading.decoder(); err != nil {
			return fmt.Errorf("files: %w", err)
		}
	}
	text, err := r.in.layout.Open(r.in.file)
	if err != nil {
		return fmt.Errorf("files: %w", err)
	}
	r.scanner = framing.NewScanner(text, frame, o.maxLine, r.reader.window)
	r.reader.window = nil
	r.scanner.End, r.scanner.LimitName = r.state.end, cmp.Or(o.maxLineName, r.scanner.LimitName)
	if r.state.Pos > at.Pos || r.state.Skip {
		at = r.state.Position
	}
	r.scanner.GoTo(at)
	return nil
}

// startOver reads a file from its start that an earlier release has begun to read as if it were plain text, which it is not.
// What that made of it were no records. The file's first split reads all of it, and the others nothing.
func (r *splitReader[T]) startOver() error {
	first := !r.state.Skip && r.state.Line != 0
	r.state.old, r.state.Position = false, framing.Position{Line: 1}
	r.state.end = 0
	if first {
		r.state.end = unlimited
	}
	return r.start()
}

// refuse ends the split with a reject.
func (r *splitReader[T]) refuse(at framing.Position, data []byte, why error) {
	r.refused = &connectors.Reject{Offset: at.Pos, Line: at.Line, Reason: why.Error(), Data: string(data[:min(len(data), connectors.MaxRejectData)])}
}

func (r *splitReader[T]) Poll(max int, emit func(v *T, t flow.Time)) (connectors.Status, flow.Time, error) {
	if r.scanner == nil {
		return connectors.SplitDone, flow.MaxTime, r.reject(*r.refused, []byte(r.refused.Data))
	}
	r.scanner.Budget = maxPollBytes
	var zero T
	var t framing.Token
	for n := 0; n < max; {
		r.scanner.NextInto(&t)
		switch t.Kind {
		case framing.Record:
			r.v, r.line, r.offset = zero, t.Line, t.Off
			ok, err := r.decode(t.Data, &r.v)
			if err != nil && format.IsUnavailable(err) {
				return connectors.More, flow.MinTime, err
			}
			if err != nil {
				if err := r.rejectToken(t, err); err != nil {
					return connectors.More, flow.MinTime, err
				}
			} else if ok && r.wanted() {
				emit(&r.v, flow.MinTime)
				n++
			}
		case framing.Reject:
			if err := r.rejectToken(t, t.Err); err != nil {
				return connectors.More, flow.MinTime, err
			}
		case framing.Starved:
			return connectors.More, flow.MinTime, nil
		case framing.Failed:
			if waits, err := r.awaitRest(t.Err); waits || err != nil {
				return connectors.Idle, r.reader.ctx.Clock.Now() + flow.Duration(time.Second), err
			}
			return connectors.SplitDone, flow.MaxTime, r.failed(t)
		default:
			return connectors.SplitDone, flow.MaxTime, r.in.verifyEnd(r.state.print)
		}
	}
	return connectors.More, flow.MinTime, nil
}

func (r *splitReader[T]) wanted() bool {
	tests := r.reader.reading.tests
	return tests == nil || tests.Hold(&r.v)
}

// failed says what it means that nothing more can be read: damaged compressed bytes are a reject, and the end of the
// split; a file that cannot be read fails the job.
func (r *splitReader[T]) failed(t framing.Token) error {
	switch {
	case errors.Is(t.Err, framing.ErrShorter):
		return &changedError{fmt.Sprintf("%s: %v", r.state.path, t.Err)}
	case framing.IsFileError(t.Err):
		return fmt.Errorf("files: %w", t.Err)
	}
	return r.rejectToken(t, fmt.Errorf("%w; the rest of the file is not read", t.Err))
}

func (r *splitReader[T]) rejectToken(t framing.Token, why error) error {
	if errors.Is(why, format.ErrNotUTF8) {
		why = fmt.Errorf("%w: if the file is in a code page, name it with Charset, as in Charset(\"windows-1252\")", why)
	}
	return r.reject(connectors.Reject{Offset: t.Off, Line: t.Line, Reason: why.Error()}, t.Data)
}

// maxReason is how long the reason of a reject may be, in bytes: names of columns and values are in it.
const maxReason = 1000

func (r *splitReader[T]) reject(x connectors.Reject, data []byte) error {
	if r.in != nil && r.in.failed != nil {
		return r.in.failed
	}
	x.Source = r.state.name()
	if len(x.Reason) > maxReason {
		x.Reason = strings.ToValidUTF8(x.Reason[:maxReason], "") + "…"
	}
	return r.reader.ctx.RejectWhole(x, data)
}

// Opened is implemented by the split readers of this package.
type Opened interface {
	// File returns the file that is being read. info is nil if it no longer exists.
	File() (path string, info fs.FileInfo)
}

// File implements Opened.
func (r *splitReader[T]) File() (string, fs.FileInfo) {
	if r.in == nil {
		return r.state.path, nil
	}
	return r.state.path, r.in.info
}

func (r *splitReader[T]) Position() []byte {
	s := r.state
	if r.scanner != nil {
		s.Position = r.scanner.Position()
	}
	return s.encode()
}

func (r *splitReader[T]) Close() error {
	if r.scanner != nil {
		r.reader.window = r.scanner.Window()
	}
	if r.in == nil {
		return nil
	}
	if err := r.in.Close(); err != nil {
		return fmt.Errorf("files: %w", err)
	}
	return nil
}
