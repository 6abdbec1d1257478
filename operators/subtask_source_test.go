package operators_test

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/weirstream/weir/connectors"
	"github.com/weirstream/weir/connectors/memory"
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/operators"
	ot "github.com/weirstream/weir/operators/operatortest"
	"github.com/weirstream/weir/timeservice"
)

// A source of one split and of several gives each record once, in whatever portions it is polled, restored and dealt out
// anew, and its watermarks hold.
func TestSourceVerify(t *testing.T) {
	var want []string
	for _, r := range readings(40) {
		want = append(want, fmt.Sprintf("%+v", r))
	}
	for _, splits := range []int{1, 2, 5} {
		t.Run(fmt.Sprintf("splits=%d", splits), func(t *testing.T) {
			src := memory.Source(readings(40), nil, memory.Splits(splits))
			got := ot.Verify(t, ot.Case{
				New:      func() operators.Operator { return operators.NewSource(src, stamps(), operators.FailJob) },
				Splits:   ot.SplitsOf(src),
				AnyOrder: splits > 1,
				Script:   ot.Script(ot.Poll(3), ot.Poll(1), ot.Poll(1), ot.Clock(50), ot.Poll(7), ot.Poll(2), ot.Poll(4), ot.Poll(1)),
			})
			if have := recordsOf(got[0]); !slices.Equal(sortedLines(have), sortedLines(want)) {
				t.Errorf("got %q, want %q", have, want)
			}
			if last := got[0][len(got[0])-1]; last != "watermark max" {
				t.Errorf("the source ends with %q", last)
			}
		})
	}
}

// lines is a source of lines of which some cannot be read.
type lines struct {
	connectors.Source[string]
	fail error
}

func (l lines) Reader(ctx connectors.ReaderContext) (connectors.Reader[string], error) {
	return &lineReader{l, ctx}, nil
}

type lineReader struct {
	lines
	ctx connectors.ReaderContext
}

func (r *lineReader) Open(s connectors.Split) (connectors.SplitReader[string], error) {
	if string(s.State) == "lost" {
		return nil, r.fail
	}
	return &lineSplit{r, len(s.State)}, nil
}

func (r *lineReader) Close() error { return nil }

// lineSplit rejects every third of ten lines. Its position is as many bytes as it has read lines.
type lineSplit struct {
	*lineReader
	next int
}

func (s *lineSplit) Poll(max int, emit func(v *string, t flow.Time)) (connectors.Status, flow.Time, error) {
	for range max {
		if s.next == 10 {
			return connectors.SplitDone, flow.MaxTime, s.fail
		}
		s.next++
		line := fmt.Sprint("line ", s.next)
		if s.next%3 == 0 {
			if err := s.ctx.Reject(connectors.Reject{Source: "here", Line: int64(s.next), Reason: "odd"}); err != nil {
				return connectors.More, 0, err
			}
			continue
		}
		emit(&line, flow.Time(s.next))
	}
	return connectors.More, flow.MinTime, nil
}

func (s *lineSplit) Position() []byte { return make([]byte, s.next) }
func (s *lineSplit) Close() error     { return nil }

func lineSource(l lines, policy operators.ErrorPolicy) func() operators.Operator {
	return func() operators.Operator {
		return operators.NewSource[string](l, timeservice.Monotonous[string](), policy)
	}
}

// What cannot be read goes to output 1, also when it is read again.
func TestSourceRejectsVerify(t *testing.T) {
	got := ot.Verify(t, ot.Case{
		New: lineSource(lines{}, operators.Divert), Splits: []connectors.Split{{ID: "all"}},
		Script: ot.Script(ot.Poll(2), ot.Poll(1), ot.Poll(4), ot.Poll(1)),
	})
	if n := len(recordsOf(got[0])); n != 7 {
		t.Errorf("%d records: %q", n, got[0])
	}
	rejects := recordsOf(got[1])
	if len(rejects) != 3 || !strings.Contains(rejects[1], "line 6: odd") {
		t.Errorf("rejects %q", rejects)
	}
}

func TestSourceFailures(t *testing.T) {
	boom := errors.New("boom")
	all := []connectors.Split{{ID: "all"}}
	h := ot.Open(t, ot.Setup{New: lineSource(lines{}, operators.FailJob), Splits: all})
	err := h.Fails(h.End)
	if err == nil || !strings.Contains(err.Error(), "split all: here: line 3, byte 0: odd") {
		t.Errorf("a line that is no record: %v", err)
	}
	h = ot.Open(t, ot.Setup{New: lineSource(lines{fail: boom}, operators.Divert), Splits: all})
	if err := h.Fails(h.End); !errors.Is(err, boom) || !strings.Contains(err.Error(), "split all") {
		t.Errorf("a split that fails: %v", err)
	}
	err = ot.OpenError(t, ot.Setup{New: lineSource(lines{fail: boom}, operators.Divert), Splits: []connectors.Split{{ID: "x", State: []byte("lost")}}})
	if !errors.Is(err, boom) || !strings.Contains(err.Error(), "split x") {
		t.Errorf("a split that does not open: %v", err)
	}
}

// waiting is a source whose splits give nothing. It is its own reader and split reader.
type waiting struct {
	connectors.Source[string]
	connectors.Aligned
	paused bool
}

func (w *waiting) Reader(ctx connectors.ReaderContext) (connectors.Reader[string], error) {
	ctx.Align("group", w)
	return w, nil
}

func (w *waiting) Poll(int, func(*string, flow.Time)) (connectors.Status, flow.Time, error) {
	return connectors.Idle, flow.MaxTime, nil
}

func (w *waiting) Open(connectors.Split) (connectors.SplitReader[string], error) { return w, nil }
func (w *waiting) Paused(string) bool                                            { return w.paused }
func (w *waiting) Position() []byte                                              { return nil }
func (w *waiting) Close() error                                                  { return nil }

// A split that waits for slower ones does not turn idle, as one does that has nothing.
func TestPausedSplitIsNotIdle(t *testing.T) {
	for _, paused := range []bool{false, true} {
		source := operators.NewSource[string](&waiting{paused: paused}, timeservice.WatermarkStrategy[string]{Idleness: 10}, operators.FailJob)
		h := ot.Open(t, ot.Setup{New: func() operators.Operator { return source }, Splits: []connectors.Split{{ID: "all"}}})
		h.Do(ot.Poll(1), ot.Clock(50), ot.Poll(1))
		if idle := source.Splits()[0].Idle; idle == paused {
			t.Errorf("paused %v, idle %v", paused, idle)
		}
	}
}
