package sqlsuite

import (
	"bytes"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"time"

	"github.com/weirstream/weir/connectors"
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/sql/ast"
	"github.com/weirstream/weir/sql/column"
	"github.com/weirstream/weir/sql/plan"
	"github.com/weirstream/weir/sql/table"
)

// feeder wraps the sources of a job. They read one record at a time, and take no filters from the query.
type feeder struct {
	// halfway makes each source wait when it has read half of its lines.
	halfway bool

	mu    sync.Mutex       // guards scans and their fields
	scans map[string]*scan // by the operator's UID
}

// scan is the progress of one source, over all its subtasks.
type scan struct {
	lines, records, rows int
	// still says that the source waits halfway, or that a LIMIT has ended it.
	still bool
}

func (f *feeder) connect(path []string, def *ast.CreateTable, zone *time.Location) (plan.Connector, error) {
	c, err := table.New(path, def, table.Env{Zone: zone})
	if err != nil {
		return nil, err
	}
	fed := fedTable{Connector: c, feeder: f}
	if at := slices.IndexFunc(def.Options, func(o ast.Option) bool { return o.Key == "path" }); at >= 0 {
		fed.lines, err = countLines(def.Options[at].Value)
	}
	return fed, err
}

func countLines(root string) (lines int, err error) {
	err = filepath.WalkDir(root, func(path string, d fs.DirEntry, err error) error {
		if err != nil || d.IsDir() {
			return err
		}
		text, err := os.ReadFile(path)
		lines += bytes.Count(text, []byte("\n"))
		return err
	})
	return lines, err
}

// progress returns a copy of the scans that have started.
func (f *feeder) progress() map[string]scan {
	f.mu.Lock()
	defer f.mu.Unlock()
	all := map[string]scan{}
	for uid, s := range f.scans {
		all[uid] = *s
	}
	return all
}

func (f *feeder) countStill() (n int) {
	for _, s := range f.progress() {
		if s.still {
			n++
		}
	}
	return n
}

type fedTable struct {
	plan.Connector
	feeder *feeder
	lines  int
}

func (t fedTable) Scan() (*plan.Scan, error) {
	inner, err := t.Connector.Scan()
	if err != nil {
		return nil, err
	}
	s := *inner
	s.Filtered, s.Source = nil, func(columns []plan.Column) (connectors.Source[column.Batch], error) {
		source, err := inner.Source(columns)
		if policy, ok := source.(rejectPolicy); ok {
			return fedSourceWithPolicy{fedSource{source, t}, policy}, err
		}
		return fedSource{source, t}, err
	}
	return &s, nil
}

// rejectPolicy has the methods by which a source tells the scan about its table's 'scan.on-error'.
type rejectPolicy interface {
	JudgesRejects()
	SkipsRejects() bool
}

type fedSourceWithPolicy struct {
	fedSource
	rejectPolicy
}

type fedSource struct {
	connectors.Source[column.Batch]
	table fedTable
}

func (s fedSource) Reader(ctx connectors.ReaderContext) (connectors.Reader[column.Batch], error) {
	f := s.table.feeder
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.scans == nil {
		f.scans = map[string]*scan{}
	}
	if f.scans[ctx.UID] == nil {
		f.scans[ctx.UID] = &scan{lines: s.table.lines, still: s.table.lines == 0}
	}
	ctx.RowLimit = func() int { return 1 }
	r, err := s.Source.Reader(ctx)
	return fedReader{r, f, f.scans[ctx.UID]}, err
}

type fedReader struct {
	connectors.Reader[column.Batch]
	feeder *feeder
	scan   *scan
}

func (r fedReader) Open(s connectors.Split) (connectors.SplitReader[column.Batch], error) {
	split, err := r.Reader.Open(s)
	return &fedSplit{SplitReader: split, feeder: r.feeder, scan: r.scan}, err
}

type fedSplit struct {
	connectors.SplitReader[column.Batch]
	feeder *feeder
	scan   *scan
}

func (s *fedSplit) Poll(_ int, emit func(*column.Batch, flow.Time)) (connectors.Status, flow.Time, error) {
	if s.waits() {
		return connectors.Idle, flow.MaxTime, nil
	}
	return s.SplitReader.Poll(1, func(b *column.Batch, t flow.Time) {
		s.feeder.mu.Lock()
		s.scan.records, s.scan.rows = s.scan.records+1, s.scan.rows+b.RowCount()
		s.feeder.mu.Unlock()
		emit(b, t)
	})
}

func (s *fedSplit) waits() bool {
	s.feeder.mu.Lock()
	defer s.feeder.mu.Unlock()
	waits := s.feeder.halfway && s.scan.lines > 0 && s.scan.records >= s.scan.lines/2
	s.scan.still = s.scan.still || waits
	return waits
}

func (s *fedSplit) Close() error {
	s.feeder.mu.Lock()
	s.scan.still = true
	s.feeder.mu.Unlock()
	return s.SplitReader.Close()
}
