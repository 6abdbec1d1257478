package nexmark

import (
	"fmt"
	"slices"
	"strings"
	"time"
	"unsafe"

	"github.com/weirstream/weir/bench/flink"
	"github.com/weirstream/weir/bench/runner"
	"github.com/weirstream/weir/connectors"
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/sql/ast"
	"github.com/weirstream/weir/sql/column"
	"github.com/weirstream/weir/sql/parser"
	"github.com/weirstream/weir/sql/plan"
	"github.com/weirstream/weir/stream"
)

// eventColumn is a column of the table of events: what an event of a kind has there; others have null.
type eventColumn struct {
	name  string
	kind  Kind
	whole func(e *Event) *int64
	text  func(e *Event) *string
	time  bool
}

var eventColumns = []eventColumn{
	{name: "p_id", kind: KindPerson, whole: func(e *Event) *int64 { return &e.Person.ID }},
	{name: "p_name", kind: KindPerson, text: func(e *Event) *string { return &e.Person.Name }},
	{name: "p_email", kind: KindPerson, text: func(e *Event) *string { return &e.Person.Email }},
	{name: "p_card", kind: KindPerson, text: func(e *Event) *string { return &e.Person.CreditCard }},
	{name: "p_city", kind: KindPerson, text: func(e *Event) *string { return &e.Person.City }},
	{name: "p_state", kind: KindPerson, text: func(e *Event) *string { return &e.Person.State }},
	{name: "p_extra", kind: KindPerson, text: func(e *Event) *string { return &e.Person.Extra }},
	{name: "a_id", kind: KindAuction, whole: func(e *Event) *int64 { return &e.Auction.ID }},
	{name: "a_item", kind: KindAuction, text: func(e *Event) *string { return &e.Auction.ItemName }},
	{name: "a_description", kind: KindAuction, text: func(e *Event) *string { return &e.Auction.Description }},
	{name: "a_initial", kind: KindAuction, whole: func(e *Event) *int64 { return &e.Auction.InitialBid }},
	{name: "a_reserve", kind: KindAuction, whole: func(e *Event) *int64 { return &e.Auction.Reserve }},
	{name: "a_expires", kind: KindAuction, whole: func(e *Event) *int64 { return (*int64)(&e.Auction.Expires) }, time: true},
	{name: "a_seller", kind: KindAuction, whole: func(e *Event) *int64 { return &e.Auction.Seller }},
	{name: "a_category", kind: KindAuction, whole: func(e *Event) *int64 { return &e.Auction.Category }},
	{name: "a_extra", kind: KindAuction, text: func(e *Event) *string { return &e.Auction.Extra }},
	{name: "b_auction", kind: KindBid, whole: func(e *Event) *int64 { return &e.Bid.Auction }},
	{name: "b_bidder", kind: KindBid, whole: func(e *Event) *int64 { return &e.Bid.Bidder }},
	{name: "b_price", kind: KindBid, whole: func(e *Event) *int64 { return &e.Bid.Price }},
	{name: "b_channel", kind: KindBid, text: func(e *Event) *string { return &e.Bid.Channel }},
	{name: "b_url", kind: KindBid, text: func(e *Event) *string { return &e.Bid.URL }},
	{name: "b_extra", kind: KindBid, text: func(e *Event) *string { return &e.Bid.Extra }},
}

// The views that the queries read, over the flat table of events.
var sqlViews = map[string]string{
	"person": "SELECT p_id AS id, p_name AS name, p_email AS emailAddress, p_card AS creditCard, p_city AS city, p_state AS state, `dateTime`, " +
		"p_extra AS extra FROM events WHERE event_type = 0",
	"auction": "SELECT a_id AS id, a_item AS itemName, a_description AS description, a_initial AS initialBid, a_reserve AS reserve, `dateTime`, " +
		"a_expires AS expires, a_seller AS seller, a_category AS category, a_extra AS extra FROM events WHERE event_type = 1",
	"bid": "SELECT b_auction AS auction, b_bidder AS bidder, b_price AS price, b_channel AS channel, b_url AS url, `dateTime`, b_extra AS extra " +
		"FROM events WHERE event_type = 2",
	"bid_of_the_clock": "SELECT *, PROCTIME() AS p_time FROM bid",
}

// sqlTables is the catalog of a run.
type sqlTables struct {
	source *runner.Source[Event]
	def    *ast.CreateTable
}

func newSQLTables(src *runner.Source[Event]) (*sqlTables, error) {
	columns := []string{"event_type INT", "`dateTime` TIMESTAMP(3)"}
	for _, c := range eventColumns {
		t := "STRING"
		switch {
		case c.time:
			t = "TIMESTAMP(3)"
		case c.whole != nil:
			t = "BIGINT"
		}
		columns = append(columns, c.name+" "+t)
	}
	all, err := parser.Parse(fmt.Sprintf("CREATE TABLE events (%s, WATERMARK FOR `dateTime` AS `dateTime` - INTERVAL '%d' SECOND)",
		strings.Join(columns, ", "), watermarkDelay/time.Second))
	if err != nil {
		return nil, err
	}
	return &sqlTables{src, all[0].Statement.(*ast.CreateTable)}, nil
}

// Relation implements plan.Catalog.
func (t *sqlTables) Relation(name ast.Name, _ []ast.Hint) (*plan.Relation, error) {
	r := &plan.Relation{Path: []string{"nexmark", "nexmark", name.Last()}}
	if view, ok := sqlViews[name.Last()]; ok {
		q, err := parser.Query(view)
		r.View = q
		return r, err
	}
	if name.Last() == "side_input" {
		return sideRelation(r)
	}
	if name.Last() != "events" {
		return nil, fmt.Errorf("there is no table %s", name.Last())
	}
	r.Table, r.Connector = t.def, t
	return r, nil
}

// Write implements plan.Connector.
func (t *sqlTables) Write(plan.Write) (*plan.Sink, error) {
	return nil, fmt.Errorf("events are read only")
}

// Scan implements plan.Connector.
func (t *sqlTables) Scan() (*plan.Scan, error) {
	return &plan.Scan{Source: func(columns []plan.Column) (connectors.Source[column.Batch], error) {
		s := &eventSource{Source: t.source}
		for _, c := range columns {
			s.columns = append(s.columns, slices.IndexFunc(eventColumns, func(e eventColumn) bool { return e.name == c.Name }))
			if c.Name == "event_type" {
				s.columns[len(s.columns)-1] = ofKind
			}
		}
		return s, nil
	}}, nil
}

// What stands for the columns that all events have.
const (
	ofTime = -1
	ofKind = -2
)

// eventSource gives events as columns.
type eventSource struct {
	*runner.Source[Event]
	columns []int
}

// Reader implements connectors.Source.
func (s *eventSource) Reader(ctx connectors.ReaderContext) (connectors.Reader[column.Batch], error) {
	r, err := s.Source.Reader(ctx)
	return &eventReader{r, s.columns}, err
}

type eventReader struct {
	connectors.Reader[Event]
	columns []int
}

// Open implements connectors.Reader.
func (r *eventReader) Open(split connectors.Split) (connectors.SplitReader[column.Batch], error) {
	inner, err := r.Reader.Open(split)
	if err != nil {
		return nil, err
	}
	s := &eventSplit{
		SplitReader: inner, columns: r.columns, events: make([]Event, eventsAtOnce), times: make([]stream.Time, eventsAtOnce),
		batch: column.Batch{Columns: make([]column.Column, len(r.columns))},
	}
	for k, c := range r.columns {
		if c >= 0 && eventColumns[c].text != nil {
			s.batch.Columns[k].Texts = make([]string, column.BatchRows)
		} else {
			s.batch.Columns[k].Ints = make([]int64, column.BatchRows)
		}
	}
	return s, nil
}

// eventsAtOnce is how many events are made before they are copied to columns: so many stay in the processor's first cache.
const eventsAtOnce = 128

type eventSplit struct {
	connectors.SplitReader[Event]
	columns []int
	events  []Event
	times   []stream.Time
	batch   column.Batch
	byKind  [KindBid + 1][]eventRun
}

// eventRun is the places from ≤ i < to of events, which are of one kind.
type eventRun struct{ from, to int }

// Poll implements connectors.SplitReader.
func (s *eventSplit) Poll(_ int, emit func(b *column.Batch, t flow.Time)) (status connectors.Status, next flow.Time, err error) {
	for s.batch.N, status = 0, connectors.More; s.batch.N+eventsAtOnce <= column.BatchRows && status == connectors.More && err == nil; {
		var n int
		n, status, next, err = s.SplitReader.(connectors.BatchReader[Event]).PollBatch(s.events, s.times)
		for kind := range s.byKind {
			s.byKind[kind] = s.byKind[kind][:0]
		}
		for events, from, to := s.events[:n], 0, 0; from < n; from = to {
			kind := events[from].Kind
			for to < n && events[to].Kind == kind {
				to++
			}
			s.byKind[kind] = append(s.byKind[kind], eventRun{from, to})
		}
		for k, c := range s.columns {
			s.fill(&s.batch.Columns[k], c, s.events[:n])
		}
		s.batch.N += n
	}
	if s.batch.N > 0 {
		emit(&s.batch, flow.MinTime)
	}
	return status, next, err
}

// fill appends a column of the events. Where an event has none, that of another is left: the views do not look there.
func (s *eventSplit) fill(to *column.Column, c int, events []Event) {
	if to.Texts != nil {
		copyField(to.Texts[s.batch.N:], eventColumns[c].text(&s.events[0]), s.byKind[eventColumns[c].kind])
		return
	}
	switch ints := to.Ints[s.batch.N:]; {
	case c == ofTime:
		for i, t := range s.times[:len(events)] {
			ints[i] = int64(t) * 1000
		}
	case c == ofKind:
		for i := range events {
			ints[i] = int64(events[i].Kind)
		}
	case eventColumns[c].time:
		for _, r := range s.byKind[eventColumns[c].kind] {
			for i := r.from; i < r.to; i++ {
				ints[i] = *eventColumns[c].whole(&events[i]) * 1000
			}
		}
	default:
		copyField(ints, eventColumns[c].whole(&s.events[0]), s.byKind[eventColumns[c].kind])
	}
}

// copyField copies a field of some events of a slice. first is that field of the slice's first event.
func copyField[T any](to []T, first *T, runs []eventRun) {
	for _, r := range runs {
		for i := r.from; i < r.to; i++ {
			to[i] = *(*T)(unsafe.Add(unsafe.Pointer(first), uintptr(i)*unsafe.Sizeof(Event{})))
		}
	}
}

// runSQL runs a query that is Flink's SQL text.
func runSQL(r *runner.Request, a *runner.Answer) error {
	f, err := feedOf(r)
	if err != nil || r.Query == generatorQuery {
		return orGenerator(f, a, err)
	}
	to := newOutcome(f)
	src, err := newSource(f, to)
	if err != nil {
		return err
	}
	if r.Query == "q12" {
		src.Linger = to.feed.Window
	}
	job, err := sqlJob(r.Query, src, to)
	if err != nil {
		return err
	}
	return runTimed(r, job, to, a)
}

// sqlJob plans a query.
func sqlJob(query string, src *runner.Source[Event], to *outcome) (*stream.Job, error) {
	if err := registerCountChar(); err != nil {
		return nil, err
	}
	text, err := flink.Text(query)
	if err != nil {
		return nil, err
	}
	if to.feed.Offered > 0 { // these comments hold the columns that only latencies need
		text = strings.NewReplacer("/*latency", "", "latency*/", "").Replace(text)
	}
	q, err := parser.Query(strings.ReplaceAll(text, "${window}", fmt.Sprintf("%.3f", to.feed.Window.Seconds())))
	if err != nil {
		return nil, err
	}
	tables, err := newSQLTables(src)
	if err != nil {
		return nil, err
	}
	job := plan.NewJob(tables, plan.Settings{MiniBatch: true})
	planned, err := job.Query(q)
	if err != nil {
		return nil, err
	}
	sink, err := newRowSink(query, len(planned.Columns), to)
	if err != nil {
		return nil, err
	}
	job.To(planned, "result", sink)
	return job.Build("nexmark-sql-" + query)
}
