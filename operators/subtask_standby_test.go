package operators

import (
	"slices"
	"testing"

	"github.com/weirstream/weir/connectors"
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/timeservice"
)

// notingSink notes the attempts for which it was opened, and its records.
type notingSink struct {
	attempts []flow.Attempt
	records  []int
}

func (*notingSink) Check() error                                                     { return nil }
func (*notingSink) Committer(connectors.WriterContext) (connectors.Committer, error) { return nil, nil }
func (*notingSink) Flush() error                                                     { return nil }
func (*notingSink) Prepare(flow.CheckpointID, bool) ([][]byte, error)                { return nil, nil }
func (*notingSink) Snapshot() ([][]byte, error)                                      { return nil, nil }
func (*notingSink) Close() error                                                     { return nil }

func (s *notingSink) Writer(c connectors.WriterContext, _ [][]byte) (connectors.Writer[int], error) {
	s.attempts = append(s.attempts, c.Attempt)
	return s, nil
}

func (s *notingSink) Write(v *int, _ flow.Time) error {
	s.records = append(s.records, *v)
	return nil
}

// idleHost is a Host of which only the Runtime is used.
type idleHost struct {
	noTask
	unusedHost
}

type unusedHost struct{ Host }

// A sink that opened while the previous attempt runs would abort that attempt's transactions.
func TestStandbyOpensItsSinkWhenActivated(t *testing.T) {
	sink := &notingSink{}
	runner, err := NewTaskRunner(TaskSpec{
		Standby: true, Lanes: []int{0}, Counters: []*Counters{{}, {}},
		Context: Context{Attempt: 2, Parallelism: 1, Clock: timeservice.NewManual(0)},
		Steps: []Step{
			{UID: "keep", New: func() Operator { return NewFilter(func(*int) bool { return true }) }},
			{UID: "out", New: func() Operator { return NewSink[int](sink) }, Inputs: []Link{{}}},
		},
	}, idleHost{})
	if err != nil || len(sink.attempts) > 0 {
		t.Fatalf("opened for the attempts %v: %v", sink.attempts, err)
	}
	if err := runner.Activate(5); err != nil {
		t.Fatal(err)
	}
	runner.ports[0].Consume(&flow.Records[int]{Values: []int{7}, Times: []flow.Time{0}}, 0, 1)
	if err := runner.Close(); err != nil || !slices.Equal(sink.attempts, []flow.Attempt{5}) || !slices.Equal(sink.records, []int{7}) {
		t.Errorf("attempts %v, records %v: %v", sink.attempts, sink.records, err)
	}
}
