package iceberg

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"path"
	"slices"
	"time"

	"github.com/weirstream/weir/connectors"
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/timeservice"
)

// splitState is a part of a data file. Checkpoints keep it as JSON.
type splitState struct {
	Table string `json:"table"` // its UUID
	// Schema has the names of the job's columns. Types is the schema with their types, if a column was renamed.
	Schema int    `json:"schema"`
	Types  *int   `json:"types,omitempty"`
	Path   string `json:"path"`
	Size   int64  `json:"size"`
	Rows   int64  `json:"rows"`
	// The split has share number Part of Parts equal shares of the file's row groups.
	Part  int `json:"part,omitempty"`
	Parts int `json:"parts"`
	// Row is the next row of the file; 0 before the split is started.
	Row       int64    `json:"row,omitempty"`
	Spec      int      `json:"spec"`
	Partition [][]byte `json:"partition,omitempty"`
	Sequence  int64    `json:"sequence,omitempty"`
	// Deletes is the manifest list of the snapshot, if deletes may apply. Listing the delete files of each split would take space that
	// grows with the square of the commits.
	Deletes string `json:"deletes,omitempty"`
	// Hold is a time before the event times of this split and of those that were planned to follow it; nil without EventTime.
	Hold *flow.Time `json:"hold,omitempty"`
}

// types returns the id of the schema that was current when the split was planned.
func (s *splitState) types() int { return *cmp.Or(s.Types, &s.Schema) }

func (s *splitState) remaining() int64 {
	parts := int64(max(1, s.Parts))
	from, to := s.Rows*int64(s.Part)/parts, s.Rows*int64(s.Part+1)/parts
	return max(0, to-max(from, s.Row))
}

// enumeratorState is what checkpoints keep of the enumerator.
type enumeratorState struct {
	Started bool   `json:"started,omitempty"`
	Done    bool   `json:"done,omitempty"`
	Table   string `json:"table,omitempty"`
	Schema  int    `json:"schema"`
	// Last is the newest snapshot whose rows were given out, or nil.
	Last *int64 `json:"last,omitempty"`
}

type enumerator struct {
	*scan
	catalog backend
	branch  string
	state   enumeratorState
	looked  bool  // at least once
	next    int64 // when to look again, in the wall clock's nanoseconds
}

func (e *enumerator) Assignment() connectors.Assignment { return connectors.Pull }
func (e *enumerator) Snapshot() ([]byte, error)         { return json.Marshal(e.state) }

func (e *enumerator) Restore(state []byte) error {
	if err := json.Unmarshal(state, &e.state); err != nil {
		return fmt.Errorf("iceberg: the checkpoint belongs to another source: %w", err)
	}
	return nil
}

func (e *enumerator) Close() error {
	e.catalog.close()
	return nil
}

// Remaining implements connectors.Sizer. It counts rows.
func (e *enumerator) Remaining(s connectors.Split) int64 {
	var state splitState
	_ = json.Unmarshal(s.State, &state) // the reader reports it
	return state.remaining()
}

func (e *enumerator) Discover(ctx context.Context) ([]connectors.Split, bool, error) {
	now := timeservice.Wall{}.Nanos()
	if e.state.Done && !e.Streaming || e.looked && now < e.next {
		return nil, !e.Streaming, nil
	}
	t, err := e.Table.load(ctx, e.catalog)
	if err != nil {
		return nil, false, e.Table.failure(err)
	}
	p := &planner{enumerator: e, table: t, state: e.state}
	if err := p.plan(); err != nil {
		return nil, false, e.Table.failure(err)
	}
	e.state, e.looked, e.next = p.state, true, now+int64(cmp.Or(e.MonitorInterval, DefaultMonitorInterval))
	return p.splits(), !e.Streaming, nil
}

// planner does one Discover. It changes only its own copy of the state, so that a failure leaves no trace.
type planner struct {
	*enumerator
	table  *table
	state  enumeratorState
	pruner pruner
	times  *timeBounds // nil without EventTime
	files  []plannedFile
}

// plannedFile is a data file that is to be read.
type plannedFile struct {
	splitState
	snapshot  int64
	number    int       // among the planned files of the snapshot
	partition string    // see partitionKey
	before    flow.Time // see timeBounds.before
}

var errReplaced = errors.New("the table was replaced")

func sameTable(t *table, uuid string) error {
	if uuid != "" && t.UUID != uuid {
		return permanentf("%w: its UUID is %s, and the job has been using %s; start the job without its checkpoint",
			errReplaced, t.UUID, uuid)
	}
	return nil
}

func (p *planner) plan() error {
	t := p.table
	if err := sameTable(t, p.state.Table); err != nil {
		return err
	}
	if (p.Streaming || p.Start.set) && t.inNessie() {
		return permanentf("Nessie shows only a table's newest snapshot, so a streaming or incremental read would miss rows")
	}
	var previous *schema
	if p.state.Started {
		previous = t.schema(p.state.Schema)
	}
	b, err := p.bind(t, previous)
	if err == nil && p.EventTime != nil {
		p.times, err = p.EventTime.bind(b.schema, t.schema(t.CurrentSchema), cmp.Or(previous, b.schema))
	}
	if err != nil {
		return err
	}
	if t.head(p.branch) == nil && p.branch != mainBranch {
		return fmt.Errorf("there is no branch %s", p.branch)
	}
	end, err := p.resolve(p.At)
	if err != nil {
		return err
	}
	first := !p.state.Started
	p.state.Started, p.state.Done, p.state.Table, p.state.Schema = true, !p.Streaming, t.UUID, b.schema.ID
	p.pruner = newPruner(p.filters, b)
	switch {
	case first && !p.Start.set && end != nil:
		p.state.Last = &end.ID
		return p.add(end, false)
	case first && p.Start.set:
		return p.start(end)
	}
	return p.appendsUntil(end)
}

// resolve finds a version. It returns nil if the table is empty, or nothing was committed Since.
func (p *planner) resolve(v Version) (*snapshot, error) {
	t := p.table
	history := t.ancestors(t.head(p.branch))
	switch {
	case v.id != 0 && t.byID[v.id] == nil:
		return nil, permanentf("there is no snapshot %d; it may have expired", v.id)
	case v.id != 0:
		return t.byID[v.id], nil
	case v.ref != "" && t.head(v.ref) == nil:
		return nil, permanentf("there is no tag %s", v.ref)
	case v.ref != "":
		return t.head(v.ref), nil
	case v.since || v.earliest:
		for i, s := range slices.Backward(history) {
			if v.since && i == len(history)-1 && s.Parent != nil && s.Time > v.at.UnixMilli() {
				return nil, permanentf("the snapshots before %s have expired", time.UnixMilli(s.Time).UTC().Format(time.RFC3339Nano))
			}
			if v.earliest || s.Time >= v.at.UnixMilli() {
				return s, nil
			}
		}
		return nil, nil
	case v.at.IsZero():
		return t.head(p.branch), nil
	}
	log := t.Log // it knows of rollbacks, but only for main
	if p.branch != mainBranch || len(log) == 0 {
		log = nil
		for _, s := range slices.Backward(history) {
			log = append(log, logEntry{s.Time, s.ID})
		}
	}
	for _, entry := range slices.Backward(log) {
		if entry.Time <= v.at.UnixMilli() {
			return p.resolve(Snapshot(entry.Snapshot))
		}
	}
	return nil, permanentf("there is no snapshot as of %s", v.at.UTC().Format(time.RFC3339Nano))
}

// start begins an incremental read.
func (p *planner) start(end *snapshot) error {
	v := p.Start.version
	if v.id != 0 && !p.Start.inclusive { // it may have expired, as long as its child has not
		p.state.Last = &v.id
		return p.appendsUntil(end)
	}
	from, err := p.resolve(v)
	switch {
	case err != nil:
		return err
	case from == nil && end != nil:
		p.state.Last = &end.ID
	case from != nil && !slices.Contains(p.table.ancestors(end), from):
		return permanentf("the snapshot %d to start at is not an ancestor of the one to end at", from.ID)
	case from != nil && p.Start.inclusive:
		p.state.Last = from.Parent
	case from != nil:
		p.state.Last = &from.ID
	}
	return p.appendsUntil(end)
}

// appendsUntil adds the appends after state.Last.
func (p *planner) appendsUntil(end *snapshot) error {
	var fresh []*snapshot
	last := p.state.Last
	reached := end == nil && last == nil || end != nil && last != nil && end.ID == *last
	for _, s := range p.table.ancestors(end) {
		if reached {
			break
		}
		fresh = append(fresh, s)
		reached = s.Parent == nil && last == nil || s.Parent != nil && last != nil && *s.Parent == *last
	}
	if !reached && last == nil {
		return permanentf("the table's first snapshots have expired before they were read")
	} else if !reached {
		return permanentf("cannot continue after snapshot %d: the table was rolled back, or snapshots have expired before they were read", *last)
	}
	if slices.Reverse(fresh); p.Streaming && p.MaxSnapshots > 0 {
		fresh = fresh[:min(len(fresh), p.MaxSnapshots)]
	}
	for _, s := range fresh {
		switch operation := s.Summary["operation"]; {
		case p.Start.version.since && s.Time < p.Start.version.at.UnixMilli(): // the start was still to come
		case operation == "append":
			if err := p.add(s, true); err != nil {
				return err
			}
		case operation == "replace", operation == "overwrite" && p.SkipOverwrites, operation == "delete" && p.SkipDeletes:
		default:
			return permanentf("snapshot %d has the operation '%s', and only appends can be read incrementally; to ignore such snapshots, set "+
				"'streaming-skip-%s-snapshots' (in Go, SkipOverwrites or SkipDeletes)", s.ID, operation, cmp.Or(operation, "overwrite"))
		}
		p.state.Last = &s.ID
	}
	return nil
}

// add plans the files of a snapshot, or only those that it has added.
func (p *planner) add(s *snapshot, incremental bool) error {
	manifests, err := p.table.manifests(s.ManifestList)
	if err != nil {
		return err
	}
	var deletes deleteIndex
	if !incremental {
		if deletes, err = p.table.deleteIndex(manifests); err != nil {
			return err
		}
	}
	var files []plannedFile
	for _, m := range slices.Backward(manifests) {
		if m.content != dataContent || !m.hasLiveFiles() || incremental && m.snapshot != s.ID && m.snapshot != -1 ||
			!p.pruner.keepsManifest(p.table, &m) {
			continue
		}
		if err := p.table.entries(&m, func(e *entry, spec []transform) error {
			if incremental && (e.status != added || e.snapshot != s.ID) || !p.pruner.keepsFile(&e.dataFile, spec) {
				return nil
			}
			f := plannedFile{splitState: splitState{
				Table: p.table.UUID, Schema: p.state.Schema, Path: e.Path, Size: e.Size, Rows: e.Rows, Spec: m.spec, Partition: e.Partition,
				Sequence: e.sequence, Parts: int(max(1, min(int64(len(e.Offsets)), (e.Size-1)/cmp.Or(p.SplitSize, DefaultSplitSize)+1))),
			}, snapshot: s.ID, partition: partitionKey(m.spec, e.values(spec))}
			if p.times != nil {
				f.before = p.times.before(&e.dataFile, spec)
			}
			if deletes.covers(f.partition) {
				f.Deletes = s.ManifestList
			}
			files = append(files, f)
			return readable(&e.dataFile)
		}); err != nil {
			return err
		}
	}
	if len(deletes) > 0 { // a reader keeps the deletes of one partition
		slices.SortStableFunc(files, func(a, b plannedFile) int { return cmp.Compare(a.partition, b.partition) })
	}
	for i := range files { // before the order of times applies: the ids of splits do not depend on EventTime
		files[i].number = i
	}
	if len(deletes) == 0 {
		slices.SortStableFunc(files, func(a, b plannedFile) int { return cmp.Compare(a.before, b.before) })
	}
	p.files = append(p.files, files...)
	return nil
}

// splits returns the splits of the planned files, in the order in which they are to be read.
func (p *planner) splits() (all []connectors.Split) {
	for i := len(p.files) - 2; i >= 0; i-- {
		p.files[i].before = min(p.files[i].before, p.files[i+1].before)
	}
	for _, f := range p.files {
		if p.times != nil {
			f.Hold = &f.before
		}
		if f.Schema != p.table.CurrentSchema {
			f.Types = &p.table.CurrentSchema
		}
		for f.Part = 0; f.Part < f.Parts; f.Part++ {
			id := fmt.Sprintf("%d/%d.%d/%s", f.snapshot, f.number, f.Part, path.Base(f.Path))
			all = append(all, connectors.Split{ID: id, State: mustJSON(f.splitState), Watermark: flow.MinTime})
		}
	}
	return all
}

const parquetFormat, puffinFormat = "PARQUET", "PUFFIN"

// readable refuses the files that would be read wrong.
func readable(f *dataFile) error {
	switch {
	case f.key != nil:
		return permanentf("%s is encrypted, which is not supported", f.Path)
	case f.Format != parquetFormat:
		return permanentf("%s has the format %s, and only Parquet is supported", f.Path, f.Format)
	}
	return nil
}
