package mongodb

import (
	"cmp"
	"encoding/json"
	"errors"
	"log/slog"
	"maps"
	"slices"
	"sync/atomic"
	"time"

	"go.mongodb.org/mongo-driver/v2/bson"

	"github.com/weirstream/weir/connectors"
	"github.com/weirstream/weir/connectors/database"
	"github.com/weirstream/weir/connectors/internal/chunked"
	"github.com/weirstream/weir/connectors/kit"
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/internal/cdcprogress"
)

// longestHold is how long a checkpoint waits for the end of a transaction.
const longestHold = time.Minute

// Reader implements connectors.Source.
func (c *Capture) Reader(ctx connectors.ReaderContext) (connectors.Reader[database.Event], error) {
	if err := c.Check(); err != nil {
		return nil, err
	}
	conn, err := c.Server.connect()
	if err != nil {
		return nil, err
	}
	ctx.Log = cmp.Or(ctx.Log, slog.New(slog.DiscardHandler)).With("connector", "mongodb-cdc")
	r := &captureReader{config: c, ctx: ctx, client: conn, pacer: newReplyPacer(&ctx)}
	if ctx.Acknowledge != nil {
		ctx.Acknowledge(r)
	}
	return r, nil
}

type captureReader struct {
	config *Capture
	ctx    connectors.ReaderContext
	client *client
	pacer  replyPacer
	// unsaved is set until a completed checkpoint has the start. A restart would otherwise begin later, and miss the deletes of documents
	// that a sink without transactions has already written.
	unsaved atomic.Bool
}

// Completed implements connectors.Acknowledged.
func (r *captureReader) Completed(_ flow.CheckpointID, splits []connectors.Split) {
	if len(splits) > 0 && json.Valid(splits[0].State) && r.unsaved.Swap(false) {
		r.ctx.Wake()
	}
}

func (r *captureReader) Close() error { return r.client.close() }

func (r *captureReader) Open(split connectors.Split) (connectors.SplitReader[database.Event], error) {
	c, s := r.config, &captureSplit{reader: r, tables: map[uint64]*cdcprogress.Table{}}
	if err := kit.DecodeState(split, &s.state); err != nil {
		return nil, err
	}
	if s.state.Tables == nil || s.state.SnapshotOnly != c.SnapshotOnly {
		return nil, connectors.Permanent(errors.New("mongodb: the state is that of another source, or only one of the two reads changes: " +
			"start the job without it"))
	}
	if p := s.state.Progress; p != nil {
		s.committed = flow.Time(p.Committed)
		for _, t := range p.Tables {
			s.tables[t.ID] = &t
		}
	}
	s.state.Progress, s.state.Selection = nil, c.selection().String()
	s.asks = s.state.Fresh && !c.SnapshotOnly && r.ctx.Acknowledge != nil && r.ctx.RequestCheckpoint != nil
	s.Pages = kit.NewPages[step](&r.ctx, split.ID, c.Server.giveUp())
	f := &captureFollower{config: c, state: s.state, steps: s.Pages, follower: follower{
		client: r.client, selected: c.selection(), at: s.state.changesState, log: r.ctx.Log, pacer: r.pacer,
		fetchSize: cmp.Or(c.FetchSize, DefaultFetchSize), snapshotOnly: c.SnapshotOnly, postImages: c.PostImages, reportsMoves: true,
		lostAdvice: c.LostAdvice, origins: c.Origins,
	}}
	if c.Interleaves && !c.SnapshotOnly {
		f.turnLength = chunked.TurnLength(r.ctx.CheckpointInterval)
	}
	s.Start(f.run)
	return s, nil
}

// captureSplit passes the steps of a captureFollower to the subtask.
type captureSplit struct {
	*kit.Pages[step]
	reader *captureReader
	state  captureState
	last   bson.Raw // of the snapshot, and not in state.Range yet
	asks   bool     // the first checkpoint is still to be requested

	transaction bson.Timestamp // that of the last step
	within      bool           // a part of the next step was emitted
	deadline    flow.Time      // when the checkpoint that is waiting may divide it; 0 if none is
	tables      map[uint64]*cdcprogress.Table
	committed   flow.Time
}

func (s *captureSplit) Poll(most int, emit func(*database.Event, flow.Time)) (connectors.Status, flow.Time, error) {
	ctx := &s.reader.ctx
	if s.asks {
		s.asks = false
		s.reader.unsaved.Store(true)
		ctx.RequestCheckpoint()
	}
	if s.reader.unsaved.Load() {
		return connectors.Idle, flow.MaxTime, nil
	}
	now := ctx.Clock.Now()
	for range most {
		next, status, err := s.Next()
		switch {
		case s.yields(next, now):
			return connectors.More, flow.MinTime, nil
		case next == nil && s.transaction.IsZero():
			return status, flow.MaxTime, err
		case next == nil: // it must notice a checkpoint that has begun to wait
			return status, now.Add(flow.Duration(awaitTime)), err
		}
		s.emitOne(next, now, emit)
		whole := len(next.tables) == 0 && next.row.Kind == 0
		if whole {
			s.pass(s.Take())
		}
		s.transaction, s.within = next.transaction, !whole
		if ctx.HoldCheckpoint != nil {
			ctx.HoldCheckpoint(s.within || !s.transaction.IsZero())
		}
	}
	return connectors.More, flow.MinTime, nil
}

// yields holds checkpoints back within a transaction, whose end only the next step shows. It reports whether one can be taken now.
func (s *captureSplit) yields(next *step, now flow.Time) bool {
	if s.reader.ctx.HoldCheckpoint == nil || s.within {
		return false
	}
	if next != nil && !next.transaction.Equal(s.transaction) {
		s.transaction = bson.Timestamp{}
	}
	hold := !s.transaction.IsZero() && (s.deadline == 0 || now < s.deadline)
	waiting := s.reader.ctx.HoldCheckpoint(hold)
	if !waiting {
		s.deadline = 0
	} else if s.deadline == 0 {
		s.deadline = now.Add(flow.Duration(longestHold))
	}
	return waiting && !hold
}

// emitOne removes the first event from a step, if it has one, and emits it.
func (s *captureSplit) emitOne(next *step, now flow.Time, emit func(*database.Event, flow.Time)) {
	if len(next.tables) > 0 {
		s.note(&next.tables[0], now)
		emit(&next.tables[0], flow.MinTime)
		next.tables = next.tables[1:]
	} else if e := &next.row; e.Kind != 0 {
		s.note(e, now)
		if t := s.tables[e.Table.ID]; next.estimate > 0 {
			t.EstimatedRows = t.Rows + next.estimate
		}
		s.reader.ctx.ReportChange(cmp.Or(e.Time, flow.MinTime))
		emit(e, cmp.Or(e.Time, flow.MinTime))
		e.Kind = 0
	}
}

// pass moves the position past a step.
func (s *captureSplit) pass(next *step) {
	ctx := &s.reader.ctx
	if next.state != nil {
		if s.state.Behind && !next.state.Behind && ctx.RequestCheckpoint != nil {
			ctx.RequestCheckpoint()
		}
		s.state, s.last = *next.state, nil
	}
	if next.doc != nil {
		s.last = next.doc
	} else if next.token != nil {
		s.state.Token = next.token
	}
}

// note counts an event.
func (s *captureSplit) note(e *database.Event, now flow.Time) {
	if e.Table == nil {
		return
	}
	t := s.tables[e.Table.ID]
	if t == nil {
		t = &cdcprogress.Table{ID: e.Table.ID}
		s.tables[t.ID] = t
	}
	switch e.Kind {
	case database.EventSchema:
		t.Schema, t.Name = e.Table.Schema, e.Table.Name
		if p := e.Previous; p != nil && p != e.Table {
			t.SchemaChange, t.SchemaChanged = "renamed from "+p.Schema+"."+p.Name, int64(now)
		}
	case database.EventRead:
		t.Rows++
	case database.EventInsert, database.EventUpdate, database.EventDelete:
		t.Changes++
		t.Changed, t.Lag, s.committed = int64(e.Time), int64(max(0, now-e.Time)), e.Time
	case database.EventReload:
		t.Rows, t.EstimatedRows = 0, 0
	case database.EventDrop:
		delete(s.tables, t.ID)
	}
}

func (s *captureSplit) Position() []byte {
	state := s.state
	if s.last != nil {
		state.Range.pass(s.last)
	}
	p := &cdcprogress.Progress{
		Filling: len(state.Snapshot) > 0 || state.Behind && !state.SnapshotOnly, InTransaction: !s.transaction.IsZero(),
		Pending: state.Snapshot, Committed: int64(s.committed), Recopies: state.Recopies,
	}
	if state.MayRepeat {
		p.Warnings = []string{repeatWarning}
	}
	p.Warnings = slices.Concat(p.Warnings, state.gapWarnings(), state.lookUpWarnings(), slices.Sorted(maps.Values(state.Postponed)))
	for _, name := range slices.Sorted(maps.Keys(state.Tables)) {
		schema := schemaOf(name, state.Tables[name])
		if stop, stopped := state.Stopped[name]; stopped {
			p.Unfit = append(p.Unfit, cdcprogress.Unfit{Schema: schema.Schema, Name: schema.Name, Reason: stop.Reason, Since: stop.Since})
			continue
		}
		t := *cmp.Or(s.tables[schema.ID], &cdcprogress.Table{ID: schema.ID, Schema: schema.Schema, Name: schema.Name})
		switch at := slices.Index(state.Snapshot, name); {
		case at == 0 && state.Range.From != nil, state.Ranges[name].From != nil:
			t.Phase = cdcprogress.Copying
		case at >= 0:
			t.Phase = cdcprogress.Waiting
		case state.SnapshotOnly:
			t.Phase = cdcprogress.Copied
		case state.Behind:
			t.Phase = cdcprogress.CatchingUp
		default:
			t.Phase = cdcprogress.Following
		}
		p.Tables = append(p.Tables, t)
		if p.Filling {
			p.Rows, p.EstimatedRows = p.Rows+t.Rows, p.EstimatedRows+t.EstimatedRows
		}
	}
	state.Progress = p
	return kit.EncodeState(state)
}
