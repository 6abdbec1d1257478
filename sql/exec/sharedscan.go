package exec

import (
	"github.com/weirstream/weir/connectors"
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/internal/preview"
	"github.com/weirstream/weir/operators"
	"github.com/weirstream/weir/sql/column"
	"github.com/weirstream/weir/sql/exec/rowdata"
	"github.com/weirstream/weir/sql/types"
	"github.com/weirstream/weir/timeservice"
)

// MemberReader is the reader of a source that several tables share. It applies the error policy of each table itself.
type MemberReader interface {
	connectors.Reader[column.Batch]
	operators.RowCounter
	// Member is the index of the table whose batch is being emitted, or whose input is being rejected.
	Member() int
}

// SharedScanSpec describes the source of several tables.
type SharedScanSpec struct {
	Source  connectors.Source[column.Batch]
	Members []SharedMemberSpec
}

// SharedMemberSpec describes one of those tables.
type SharedMemberSpec struct {
	Types        []types.Type // of the columns that are read
	Table        string       // its name, for traces
	Names        []string     // likewise, of those columns
	KeepsLetters bool         // its rejects are dead letters
}

// NewSharedScan returns a source operator with one output for each table. It computes no columns, and generates no watermarks.
func NewSharedScan(spec SharedScanSpec) operators.Operator {
	s := &sharedScan{rows: sharedSource{Source: spec.Source, members: spec.Members}, outs: make([]Out, len(spec.Members))}
	for i, m := range spec.Members {
		s.outs[i].Form = rowdata.FormOf(m.Types...)
		s.texts = append(s.texts, RowsText(m.Names, m.Types[:len(m.Names)]))
	}
	s.Source = operators.NewSource[column.Batch](&s.rows, timeservice.NoWatermarks[column.Batch](), operators.Divert)
	return s
}

type sharedScan struct {
	*operators.Source[column.Batch]
	rows  sharedSource
	outs  []Out
	texts []func(v any) string // for each output
}

// Ports implements operators.Operator.
func (s *sharedScan) Ports() ([]operators.InputPort, []operators.OutputPort) {
	ports := make([]operators.OutputPort, len(s.outs))
	for i := range s.outs {
		ports[i] = &s.outs[i]
	}
	return nil, ports
}

// Open implements operators.Operator. It routes the only output of the source to those of the tables.
func (s *sharedScan) Open(ctx *operators.Context) error {
	s.rows.counters = ctx.Counters
	next := make([]operators.Next[column.Batch], len(s.outs))
	for i := range s.outs {
		next[i] = s.outs[i].Next()
	}
	_, ports := s.Source.Ports()
	route := func(b *column.Batch, t flow.Time) { next[s.rows.reader.Member()](b, t) }
	if err := ports[0].Attach(&operators.Input[column.Batch]{Record: route}); err != nil {
		return err
	}
	return s.Source.Open(ctx)
}

// OutputText implements operators.Presenter.
func (s *sharedScan) OutputText(v any) string {
	member := s.rows.reader.Member()
	return preview.WithField(s.texts[member](v), "table", s.rows.members[member].Table)
}

// sharedSource keeps the reader of its subtask.
type sharedSource struct {
	connectors.Source[column.Batch]
	members  []SharedMemberSpec
	counters *operators.Counters
	reader   MemberReader
}

// Reader implements connectors.Source.
func (s *sharedSource) Reader(ctx connectors.ReaderContext) (connectors.Reader[column.Batch], error) {
	reject := ctx.Reject
	ctx.Watermark, ctx.Reject = nil, func(r connectors.Reject) error {
		if s.members[s.reader.Member()].KeepsLetters {
			s.counters.DeadLetters.Add(1)
		}
		return reject(r)
	}
	r, err := s.Source.Reader(ctx)
	if err != nil {
		return nil, err
	}
	s.reader = r.(MemberReader)
	return r, nil
}
