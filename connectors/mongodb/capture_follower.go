package mongodb

import (
	"context"
	"encoding/binary"
	"encoding/hex"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"
	"time"

	"go.mongodb.org/mongo-driver/v2/bson"

	"github.com/weirstream/weir/connectors/database"
	"github.com/weirstream/weir/connectors/internal/chunked"
	"github.com/weirstream/weir/connectors/kit"
	"github.com/weirstream/weir/internal/cdcprogress"
)

// captureState is the state of Capture's split. Copies share their maps and slices, so these are replaced and never modified.
type captureState struct {
	changesState
	// Tables has the IDs of the collections at the position, by DATABASE.COLLECTION.
	Tables   map[string]uint64 `json:"tables"`
	LastID   uint64            `json:"lastID"`
	Recopies []string          `json:"recopies,omitempty"`
	// Fresh says that no reader has opened the split.
	Fresh        bool `json:"fresh,omitempty"`
	SnapshotOnly bool `json:"snapshotOnly,omitempty"`
	// Behind lasts until no snapshot is pending, and the stream has reached Horizon: the cluster time after the last one.
	Behind  bool           `json:"behind,omitempty"`
	Horizon bson.Timestamp `json:"horizon,omitzero"`
	// Idle is a cluster time whose changes the stream had all reported when it last had none.
	Idle bson.Timestamp `json:"idle,omitzero"`
	// These are for Capture.Log, by collection. Later has the pending snapshots that are not the first, with their Event.Repeats.
	Copies map[string]firstCopy `json:"copies,omitempty"`
	Later  map[string]bool      `json:"later,omitempty"`
	// MayRepeat says that a log may get some changes twice from this server.
	MayRepeat bool `json:"mayRepeat,omitempty"`
	// Paused says that the stream has had a turn while snapshots were pending. It lasts as long as Behind.
	Paused bool `json:"paused,omitempty"`
	// These are by collection. Ranges is described in capture_pending.go. Postponed has the warnings about the snapshots that wait, and
	// LookedUp the second of a recent update without a post-image.
	Ranges    map[string]idRange           `json:"ranges,omitempty"`
	Stopped   map[string]stoppedCollection `json:"stopped,omitempty"`
	Postponed map[string]string            `json:"postponed,omitempty"`
	LookedUp  map[string]uint32            `json:"lookedUp,omitempty"`
	// Gaps is by the IDs of collections. See capture_gaps.go.
	Gaps map[uint64]string `json:"gaps,omitempty"`

	cdcprogress.State // only in checkpoints
}

// reached reports whether the changes up to a cluster time precede the position.
func (s *captureState) reached(at bson.Timestamp) bool {
	return !s.Idle.Before(at) || tokenTime(s.Token).After(at)
}

// tokenTime returns the cluster time with which a resume token begins, or zero.
func tokenTime(token bson.Raw) bson.Timestamp {
	const timestampTag = 0x82
	text, _ := token.Lookup("_data").StringValueOK()
	b, err := hex.DecodeString(text[:min(len(text), 18)])
	if err != nil || len(b) < 9 || b[0] != timestampTag { // there is no token yet, or it has an unknown format
		return bson.Timestamp{}
	}
	return bson.Timestamp{T: binary.BigEndian.Uint32(b[1:]), I: binary.BigEndian.Uint32(b[5:])}
}

// reportedTime returns a cluster time that includes all changes up to a resume token. A token that belongs to no change has the time of
// the next one, which an idle server has not reached, and refuses to read at.
func reportedTime(token bson.Raw) bson.Timestamp {
	const versionAt, smallInteger, typeAt, noChange = 18, "2B", 22, "29" // in hexadecimal digits
	at := tokenTime(token)
	text, _ := token.Lookup("_data").StringValueOK()
	if at.I > 0 && len(text) > typeAt && strings.HasPrefix(text[versionAt:], smallInteger) && strings.HasPrefix(text[typeAt:], noChange) {
		at.I--
	}
	return at
}

// step is what the split emits between two of its positions.
type step struct {
	tables []database.Event // changes of collections
	row    database.Event   // its Kind is 0 for none
	// The position is state if that is set, and then moves past the document of a snapshot, or to the token.
	state      *captureState
	doc, token bson.Raw
	// transaction is the cluster time of the row's transaction, or zero outside of one. estimate is that of the rows left in a snapshot.
	transaction bson.Timestamp
	estimate    int64
	seen        *readRange // see exactReader
}

// captureFollower turns the pages of a follower into steps, and keeps the list of collections.
type captureFollower struct {
	follower
	config  *Capture
	state   captureState // except for changesState, which is follower.at
	steps   *kit.Pages[step]
	page    []step           // not yet sent
	held    []database.Event // for the next step with a state
	schemas map[string]*database.TableSchema
	pacer   chunked.Pacer

	// listed has the selected collections that existed at listedAt, and are not in the state. A changed filter may have added them, or the
	// stream may be about to tell where they come from. It is nil before the listing.
	listed   map[string]bool
	listedAt bson.Timestamp
	quiet    bool // the last reply of the stream had no change
	exact    bool // first snapshots record what they have seen

	// See capture_turns.go. turnLength is 0 for no turns, and turnEnds is on the monotonic clock.
	turnLength  time.Duration
	turnEnds    int64
	resumeAt    bson.Timestamp // the stream's turn lasts until then
	rescheduled bool           // the pending snapshots have changed since the cursor was opened

	// See capture_failures.go. The maps are by collection.
	probes         map[string]*probe
	timeouts       map[string]int
	blockedLookUps map[string]int
	// probing has the goroutines of the probes, which end with run.
	probing sync.WaitGroup
}

// errSnapshotDue ends the stream's cursor.
var errSnapshotDue = errors.New("a snapshot is due")

func (f *captureFollower) run(ctx context.Context) error {
	ctx, cancel := context.WithCancel(ctx)
	defer f.probing.Wait()
	defer cancel()
	f.copied = f.inSnapshot
	if f.config.StopsTables {
		f.guardLookUp = f.lookUpPatiently
	}
	f.deliver = func(page []event, _ int64) error { return f.convert(ctx, page) }
	if err := f.findFeatures(ctx); err != nil {
		return f.client.failure("find the version", err)
	}
	if err := f.announce(ctx); err != nil {
		return f.client.failure("list the collections", err)
	}
	f.restartProbes(ctx)
	for {
		if err := f.takeTurn(ctx); err != nil || f.snapshotOnly {
			return err
		}
		f.rescheduled = false
		if err := f.stream(ctx); !errors.Is(err, errSnapshotDue) {
			return err
		}
	}
}

// takeTurn reads the pending snapshots, until they have ended or it is the stream's turn.
func (f *captureFollower) takeTurn(ctx context.Context) error {
	for f.beginTurn(); len(f.at.Snapshot) > 0; {
		next := f.nextReadable()
		if next < 0 {
			return f.pause()
		}
		if err := f.promote(next); err != nil {
			return err
		}
		name := f.at.Snapshot[0]
		err := f.copyPatiently(ctx)
		if err == nil {
			continue
		}
		if !errors.Is(err, errTurnOver) {
			if err := f.snapshotFailed(ctx, name, err); err != nil {
				return err
			}
		}
		if err := f.pause(); err != nil || f.turnLength != 0 {
			return err
		}
	}
	return nil
}

// announce emits the schemas of the state, and drops the collections that are no longer selected. It does so once.
func (f *captureFollower) announce(ctx context.Context) (err error) {
	if f.listed != nil {
		return nil
	}
	names, err := f.selected.list(ctx, f.client, "collection")
	if err != nil {
		return err
	}
	series, err := f.selected.list(ctx, f.client, "timeseries")
	if err != nil {
		return err
	} else if series != nil {
		f.log.Warn("time series collections have no change stream, and are not copied", "collections", series)
	}
	if f.listedAt, err = f.client.clusterTime(ctx); err != nil {
		return err
	}
	f.listed, f.schemas = map[string]bool{}, map[string]*database.TableSchema{}
	for _, name := range names {
		if f.state.Tables[name] == 0 {
			f.listed[name] = true
		}
	}
	for _, name := range slices.Sorted(maps.Keys(f.state.Tables)) {
		schema := schemaOf(name, f.state.Tables[name])
		e := database.Event{Kind: database.EventSchema, Table: schema, Previous: schema}
		if f.state.Fresh {
			e.Previous = nil
		}
		f.schemas[name], f.held = schema, append(f.held, e)
		if !f.selected.has(schema.Schema, schema.Name) {
			f.drop(name, false)
		}
	}
	f.state.Fresh = false
	f.save()
	return f.flush(-1)
}

// save adds a step with the held events and the state.
func (f *captureFollower) save() {
	var s step
	f.attachState(&s)
	f.page = append(f.page, s)
}

func (f *captureFollower) attachState(s *step) {
	f.state.changesState = f.at
	f.state.MayRepeat = f.config.Log && !f.snapshotOnly && (!f.exact || f.sharded)
	s.tables, s.state, f.held = f.held, new(f.state), nil
}

func (f *captureFollower) flush(pending int64) error {
	page := f.page
	f.page = nil
	return f.steps.Send(page, pending)
}

func (f *captureFollower) hold(kind database.EventKind, name string) {
	f.held = append(f.held, database.Event{Kind: kind, Table: f.schemas[name]})
}

// recopy takes up a request, unless that would interrupt a snapshot.
func (f *captureFollower) recopy(r database.Recopy) (taken bool) {
	var captured []database.TableName
	for _, name := range slices.Sorted(maps.Keys(f.schemas)) {
		captured = append(captured, f.schemas[name].TableName)
	}
	tables, group := r.Tables(captured)
	if slices.ContainsFunc(tables, func(t database.TableName) bool { return f.states().unread(t.Schema+"."+t.Name).From != nil }) {
		return false
	}
	for _, table := range tables {
		if name := table.Schema + "." + table.Name; f.schemas[name] == nil {
			f.log.Warn("a collection cannot be copied again, because it is not captured", "collection", name)
		} else {
			f.held = append(f.held, database.Event{Kind: database.EventReload, Table: f.schemas[name], Group: group})
			f.scheduleLater(name, false)
			f.forgetGap(name)
		}
	}
	return true
}

// define emits a new name: that of a new collection if previous is nil.
func (f *captureFollower) define(name string, previous *database.TableSchema) {
	id := f.state.LastID + 1
	if previous != nil {
		id = previous.ID
	}
	f.state.Tables, f.state.LastID = maps.Clone(f.state.Tables), max(id, f.state.LastID)
	f.state.Tables[name], f.schemas[name] = id, schemaOf(name, id)
	f.held = append(f.held, database.Event{Kind: database.EventSchema, Table: f.schemas[name], Previous: previous})
	delete(f.listed, name)
}

func (f *captureFollower) forget(name string) {
	f.state.Tables = maps.Clone(f.state.Tables)
	delete(f.state.Tables, name)
	delete(f.schemas, name)
	f.unschedule(name)
}

func (f *captureFollower) drop(name string, gone bool) {
	if f.schemas[name] != nil {
		f.held = append(f.held, database.Event{Kind: database.EventDrop, Table: f.schemas[name], Gone: gone})
		f.forgetGap(name)
		f.forget(name)
	}
}

// moved handles a drop or a rename. to is empty unless the collection has got a selected name.
//
// The new name gets a snapshot, because the server may not have found the documents of earlier updates under the old one.
func (f *captureFollower) moved(from, to string, gone bool) {
	delete(f.listed, from)
	switch old := f.schemas[from]; {
	case to == "":
		f.drop(from, gone)
		return
	case f.schemas[to] != nil:
		f.drop(from, true) // its documents are copied again under the other name
		f.hold(database.EventReload, to)
	case old != nil && f.config.Log && !f.isStopped(from) && f.copiedBefore(from) && f.copiedBefore(to):
		f.renamedInLog(from, to)
		return
	case old != nil:
		f.hold(database.EventReload, from)
		f.forget(from)
		f.define(to, old)
	default:
		f.define(to, nil)
	}
	f.schedule(to)
}

// unlist announces a listed collection that needs no snapshot.
func (f *captureFollower) unlist(name string) {
	if f.listed[name] {
		f.define(name, nil)
		f.hold(database.EventSnapshotEnd, name)
	}
}

// convert is follower.deliver.
func (f *captureFollower) convert(ctx context.Context, page []event) error {
	err := f.convertChanges(ctx, page)
	if err != nil && !errors.Is(err, errSnapshotDue) { // the page is read again, or the job fails
		f.page = nil
		return err
	}
	if failure := f.flush(-1); failure != nil {
		return failure
	}
	return err
}

var eventKinds = [...]database.EventKind{Inserted: database.EventInsert, Updated: database.EventUpdate, Deleted: database.EventDelete}

// convertChanges stops after a change that needs a snapshot.
func (f *captureFollower) convertChanges(ctx context.Context, page []event) error {
	for i := range page {
		e := &page[i]
		f.at.Token = e.token
		name := e.database + "." + e.collection
		switch {
		case e.moved:
			f.moved(name, e.to, e.gone)
		case e.created: // the stream has all of its documents
			f.unlist(name)
		case (e.doc != nil || e.problem != nil) && f.schemas[name] == nil:
			existed := f.listed[name]
			f.define(name, nil)
			if existed {
				f.schedule(name)
			} else { // the stream has all of its documents
				f.hold(database.EventSnapshotEnd, name)
			}
		}
		if f.rescheduled { // a new snapshot has this change, and parse must see the others again
			f.save()
			return errSnapshotDue
		}
		if err := f.addChange(ctx, name, e); err != nil {
			return err
		}
	}
	return f.afterPage(len(page) == 0 || !page[0].change)
}

// addChange adds the step of a change, or stops its collection.
func (f *captureFollower) addChange(ctx context.Context, name string, e *event) error {
	stopped := f.isStopped(name)
	if f.skips(name, e) {
		e.doc, e.lookUpKey = nil, nil
	}
	var s step
	if err := f.fill(&s, e, f.schemas[name]); err != nil {
		e.problem = fmt.Errorf("%s: %w", name, err)
	}
	changed := f.noteLookUp(name, e) || f.held != nil
	if e.problem != nil {
		s.row = database.Event{}
	}
	if e.problem != nil && !stopped {
		if err := f.stop(ctx, name, e.problem); err != nil {
			return err
		}
		changed = true
	}
	if f.rescheduled { // the stop has ended a snapshot, so parse must see the next changes again
		f.save()
		return errSnapshotDue
	}
	if changed { // the position follows the row, so that no checkpoint falls between them
		f.attachState(&s)
	}
	f.page = append(f.page, s)
	return nil
}

func (f *captureFollower) fill(s *step, e *event, schema *database.TableSchema) error {
	s.token, s.transaction = e.token, e.transaction
	if e.doc == nil {
		return nil
	}
	row, err := rowOf(e.doc)
	replaces := e.op == Updated || f.state.Behind || f.sharded // the delete before an insert may have been left out; see shardkey.go
	s.row = database.Event{Kind: eventKinds[e.op], Table: schema, Values: row, Replaces: replaces, Time: e.time, Origin: e.origin}
	if e.op == Deleted && err == nil {
		s.row.Values, s.row.Before, s.row.Replaces = nil, []*string{row[0], nil}, false
	}
	if len(e.before) > 0 && err == nil {
		s.row.Before, err = rowOf(e.before)
		s.row.Whole = true
	}
	return err
}

// afterPage does what waits for the stream to reach a time, or is asked for from outside. quiet says that the reply had no change.
func (f *captureFollower) afterPage(quiet bool) error {
	f.state.changesState = f.at
	changed := quiet && !f.quiet // a step ends the last transaction
	f.quiet = quiet
	if at := tokenTime(f.at.Token); quiet && at.After(f.state.Idle) {
		f.state.Idle, changed = at, true
	}
	if len(f.listed) > 0 && f.state.reached(f.listedAt) {
		for _, name := range slices.Sorted(maps.Keys(f.listed)) {
			f.define(name, nil)
			f.schedule(name)
		}
	}
	for _, r := range f.config.recopies() {
		if !slices.Contains(f.state.Recopies, r.ID) && f.recopy(r) {
			f.state.Recopies, changed = append(slices.Clip(f.state.Recopies), r.ID), true
		}
	}
	f.resumeStopped()
	if f.state.Behind && len(f.at.Snapshot) == 0 && f.state.reached(f.state.Horizon) {
		f.state.Copies, f.state.Paused = nil, false
		f.state.Behind, f.held = false, append(f.held, database.Event{Kind: database.EventConsistent})
	}
	due := f.snapshotDue(quiet)
	if changed || f.held != nil {
		var open bson.Timestamp
		if len(f.page) > 0 && !quiet && !due {
			open = f.page[len(f.page)-1].transaction
		}
		f.save()
		f.page[len(f.page)-1].transaction = open
	}
	if due {
		return errSnapshotDue
	}
	return nil
}
