package mongodb

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"

	"go.mongodb.org/mongo-driver/v2/bson"
	"go.mongodb.org/mongo-driver/v2/mongo"
	"go.mongodb.org/mongo-driver/v2/mongo/options"

	"github.com/weirstream/weir/connectors"
	"github.com/weirstream/weir/connectors/database"
	"github.com/weirstream/weir/connectors/internal/chunked"
)

// This file keeps a log, such as a Kafka topic, from getting a change twice: once within a snapshot, and again from the change stream.
//
// Each page of a collection's first snapshot is read at one cluster time, and the state records these times by ranges of _id (exactReader,
// noteRange). The stream drops a change if the page with its _id was read at or after the time of the change (inFirstCopy). For example, if
// a page was read at time 10, an update of one of its documents at time 9 is dropped, and one at time 11 is emitted.
//
// A later snapshot is one of a collection that the consumer already has. No change is dropped for it.

// The wire versions of MongoDB 5.1, which reads at a cluster time and compares values without a collection, and of 6.0, whose streams
// report new collections and have images.
const exactWire, creationsWire = 14, 17

const repeatWarning = "a log may get a document twice if it moves to another shard or, before MongoDB 5.1, changes during a snapshot; " +
	"readers that keep documents by _id are not affected, and weir pipeline reload corrects a topic"

// readRange says that the documents from a bound of idRange on, up to the next range, were read at a cluster time.
type readRange struct {
	From  []byte         `json:"from,omitempty"`
	After bool           `json:"after,omitempty"`
	At    bson.Timestamp `json:"at"`
}

// firstCopy describes the first snapshot of a collection, until the stream has passed it.
type firstCopy struct {
	Collation []byte      `json:"collation,omitempty"` // a document; nil for the simple one
	Ranges    []readRange `json:"ranges"`              // ascending
}

// with returns a copy of a map in which key has the value. Copies of captureState share their maps, so those must not be modified.
func with[K comparable, V any](all map[K]V, key K, value V) map[K]V {
	more := make(map[K]V, len(all)+1)
	maps.Copy(more, all)
	more[key] = value
	return more
}

func without[K comparable, V any](all map[K]V, key K) map[K]V {
	fewer := maps.Clone(all)
	delete(fewer, key)
	return fewer
}

// findFeatures finds out what the server can do for a log or an archive.
func (f *captureFollower) findFeatures(ctx context.Context) error {
	if !f.config.Log && f.config.Archives == nil || f.snapshotOnly {
		return nil
	}
	reply, err := f.client.Database("admin").RunCommand(ctx, bson.M{"isMaster": 1}).Raw()
	if err != nil {
		return err
	}
	wire, _ := reply.Lookup("maxWireVersion").AsInt64OK()
	f.looksUp = wire >= creationsWire && !f.postImages
	if !f.config.Log {
		return nil
	}
	f.exact, f.reportsCreations, f.preImages = wire >= exactWire, wire >= creationsWire, f.postImages
	if !f.reportsCreations {
		f.log.Warn("the server is older than MongoDB 6.0, so the first changes of a collection that is created while the job is down " +
			"are replaced by a snapshot. Before 5.1, the changes during a snapshot may also be emitted although it has them")
	}
	return nil
}

// scheduleLater schedules a later snapshot, of a collection whose documents the consumer already has. If the first
// snapshot is still pending, it starts over and remains the first.
//
// repeats becomes database.Event.Repeats of the snapshot's rows. If a later snapshot is already pending, the flag is
// set only if both ask for it.
func (f *captureFollower) scheduleLater(name string, repeats bool) {
	pending := slices.Contains(f.at.Snapshot, name)
	f.schedule(name)
	if repeated, later := f.state.Later[name]; f.config.Log && (later || !pending) {
		f.state.Later = with(f.state.Later, name, repeats && (repeated || !later))
	}
}

// copiedBefore reports whether the stream has passed the first snapshot under a collection's name: that snapshot is not
// pending, and all its pages were read before the stream's position. Where the times of the pages are not known, it
// requires that the stream has passed all snapshots.
func (f *captureFollower) copiedBefore(name string) bool {
	if _, later := f.state.Later[name]; !f.exact || !later && slices.Contains(f.at.Snapshot, name) {
		return !f.state.Behind
	}
	at := tokenTime(f.at.Token)
	return !slices.ContainsFunc(f.state.Copies[name].Ranges, func(r readRange) bool { return !r.At.Before(at) })
}

// renamedInLog handles the rename of a collection whose first snapshot the stream has passed. The new name gets a later snapshot if one was
// pending, or if the stream does not require post-images.
func (f *captureFollower) renamedInLog(from, to string) {
	old := f.schemas[from]
	if repeats, later := f.state.Later[from]; later {
		f.scheduleLater(to, repeats)
	}
	if !f.postImages { // otherwise the stream has had every version
		f.held = append(f.held, database.Event{Kind: database.EventReload, Table: old, Repeats: true})
		f.scheduleLater(to, true)
	}
	f.forget(from)
	f.define(to, old)
}

// beginFirstCopy is called before the snapshot at the front of the list, which is that of c, begins or continues. It
// reports whether that is a first snapshot which must record the times of its pages. Unless the snapshot continues an
// existing record, it starts a new one, with the collection's collation.
func (f *captureFollower) beginFirstCopy(ctx context.Context, c *mongo.Collection) (bool, error) {
	name := f.at.Snapshot[0]
	if _, later := f.state.Later[name]; later || !f.exact {
		return false, nil
	}
	if f.at.Range.From != nil && f.state.Copies[name].Ranges != nil {
		return true, nil
	}
	found, err := c.Database().ListCollectionSpecifications(ctx, bson.M{"name": c.Name()})
	if err != nil {
		return false, err
	}
	var first firstCopy
	for _, s := range found {
		collation, _ := s.Options.Lookup("collation").DocumentOK()
		first.Collation = collation
	}
	f.state.Copies = with(f.state.Copies, name, first)
	return true, nil
}

// errPageRead ends a scan after its first page.
var errPageRead = errors.New("the page is read")

// exactReader returns the reader of chunks for a first snapshot. It reads each page at one cluster time. A page begins with a step that has
// only its range and that time. The last page of a chunk has no documents.
func (f *captureFollower) exactReader(c *mongo.Collection, rows int) chunked.Reader[idRange, []step] {
	start, schema := f.at.Start, f.schemas[f.at.Snapshot[0]]
	return func(ctx context.Context, chunk idRange, send func([]step) error) error {
		for {
			var at bson.Timestamp
			err := f.readingAfter(ctx, start, c.Database().Name(), c.Name(), func(ctx context.Context, _ *mongo.Collection) (err error) {
				at, err = f.client.clusterTime(ctx)
				return err
			})
			if err != nil {
				return err
			} else if at.Before(start) {
				at = start
			}
			docs, err := f.pageAt(ctx, at, c, chunk, rows)
			if err != nil {
				return err
			}
			page, err := readSteps(schema, docs, false)
			if err != nil {
				return err
			}
			if err := send(slices.Insert(page, 0, step{seen: &readRange{chunk.From, chunk.After, at}})); err != nil || len(docs) == 0 {
				return err
			}
			chunk.pass(docs[len(docs)-1])
		}
	}
}

// pageAt returns the first documents of a range, as they were at a cluster time.
func (f *captureFollower) pageAt(
	ctx context.Context, at bson.Timestamp, c *mongo.Collection, r idRange, rows int,
) (docs []bson.Raw, _ error) {
	session, err := f.client.StartSession(options.Session().SetSnapshot(true).SetSnapshotTime(at))
	if err != nil {
		return nil, err
	}
	defer closing(func(ctx context.Context) error { session.EndSession(ctx); return nil })
	err = query{fetchSize: rows}.scan(mongo.NewSessionContext(ctx, session), c, &r, func(page []bson.Raw) error {
		docs = page
		return errPageRead
	})
	if errors.Is(err, errPageRead) {
		return docs, nil
	}
	return nil, err
}

// noteRange records the range and the read time of a page from exactReader, and attaches the resulting state to the page's first step.
func (f *captureFollower) noteRange(first *step) {
	name, r := f.at.Snapshot[0], *first.seen
	c := f.state.Copies[name]
	if n := len(c.Ranges); n == 0 || !c.Ranges[n-1].At.Equal(r.At) {
		c.Ranges = append(c.Ranges, r) // earlier states share the array, but none of them reaches this element
		f.state.Copies = with(f.state.Copies, name, c)
	}
	f.at.Range = idRange{From: r.From, After: r.After}
	f.state.changesState = f.at
	first.state = new(f.state)
}

// inFirstCopy reports whether the first snapshot already includes the change e, which was made at the cluster time at
// to the document with an _id. That is so if the range that contains the _id was read at or after that time.
//
// Comparing two values of _id may take a request to the server. So neighbouring ranges that give the same answer are
// merged before the binary search. Usually at most two remain: those read before the change, and those read after it.
func (f *captureFollower) inFirstCopy(ctx context.Context, e *event, id bson.RawValue, at bson.Timestamp) (bool, error) {
	if len(f.state.Copies) == 0 {
		return false, nil
	}
	c := f.state.Copies[e.database+"."+e.collection]
	var ranges []readRange // only those at which the answer changes
	for _, r := range c.Ranges {
		if n := len(ranges); n == 0 || r.At.Before(at) != ranges[n-1].At.Before(at) {
			ranges = append(ranges, r)
		}
	}
	low, high := 0, len(ranges) // the ranges before low begin at or below the _id, and those from high on above it
	for low < high {
		middle, order := (low+high)/2, 1
		if from := ranges[middle].From; from != nil {
			var err error
			if order, err = f.client.compare(ctx, e.database, id, bson.Raw(from).Lookup("_id"), c.Collation); err != nil {
				return false, err
			}
		}
		if order > 0 || order == 0 && !ranges[middle].After {
			low = middle + 1
		} else {
			high = middle
		}
	}
	return low > 0 && !ranges[low-1].At.Before(at), nil
}

// compare orders two values as an index with the given collation does. It compares ObjectIDs, integers, and strings
// without a collation itself. For all other values it runs a command in the database db.
func (c *client) compare(ctx context.Context, db string, a, b bson.RawValue, collation bson.Raw) (int, error) {
	integer := func(v bson.RawValue) bool { return v.Type == bson.TypeInt32 || v.Type == bson.TypeInt64 }
	switch {
	case a.Type == bson.TypeObjectID && b.Type == a.Type:
		return bytes.Compare(a.Value, b.Value), nil
	case integer(a) && integer(b):
		return cmp.Compare(a.AsInt64(), b.AsInt64()), nil
	case a.Type == bson.TypeString && b.Type == a.Type && collation == nil:
		return cmp.Compare(a.StringValue(), b.StringValue()), nil
	}
	command := bson.D{{Key: "aggregate", Value: 1}, {Key: "cursor", Value: bson.M{}}, {Key: "pipeline", Value: bson.A{
		bson.M{"$documents": bson.A{bson.M{"order": bson.M{"$cmp": bson.A{bson.M{"$literal": a}, bson.M{"$literal": b}}}}}},
	}}}
	if collation != nil {
		command = append(command, bson.E{Key: "collation", Value: collation})
	}
	reply, err := c.Database(db).RunCommand(ctx, command).Raw()
	if err != nil {
		return 0, err
	}
	order, ok := reply.Lookup("cursor", "firstBatch", "0", "order").AsInt64OK()
	if !ok {
		return 0, connectors.Permanent(fmt.Errorf("the server has not compared two values of _id: %.200s", reply))
	}
	return int(order), nil
}
