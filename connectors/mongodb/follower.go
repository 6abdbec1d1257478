package mongodb

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"strings"
	"time"

	"go.mongodb.org/mongo-driver/v2/bson"
	"go.mongodb.org/mongo-driver/v2/mongo"
	"go.mongodb.org/mongo-driver/v2/mongo/options"
	"go.mongodb.org/mongo-driver/v2/x/bsonx/bsoncore"

	"github.com/weirstream/weir/connectors"
	"github.com/weirstream/weir/connectors/database"
	"github.com/weirstream/weir/flow"
)

// awaitTime is how long the server waits for a change before it replies without one.
const awaitTime = time.Second

// event is one step of the split. Without a document it only moves the position: to its token, or if that is nil too,
// past a collection of the snapshot.
type event struct {
	op                   Op
	database, collection string
	doc, token           bson.Raw
	time                 flow.Time

	// For Capture. moved says that the collection was dropped or renamed, and to has its new name if that is selected.
	moved       bool
	gone        bool // it was dropped
	change      bool // the stream has reported it, and not just its own progress
	created     bool // the collection was created
	to          string
	before      bson.Raw       // the old document
	transaction bson.Timestamp // its cluster time; zero outside of one
	origin      *database.Origin
	clusterTime bson.Timestamp
	lookUpKey   bson.Raw // the documentKey of an update whose document is looked up, and so may be newer or gone
	problem     error    // why the change cannot be emitted
}

// follower reads the snapshot and the change stream on the goroutine of its pages.
type follower struct {
	client   *client
	selected *selection
	at       changesState                            // after the last page that was sent
	deliver  func(page []event, pending int64) error // as kit.Pages.Send; it may move at back to an event of the page
	log      *slog.Logger
	pacer    replyPacer

	fetchSize                             int
	snapshotOnly, postImages, ignoreDrops bool

	lostAdvice   string // see Capture
	origins      bool   // see Capture
	reportsMoves bool   // drops, renames and missing images are events
	sharded      bool   // the server is a sharded cluster

	preImages, reportsCreations bool // for a Capture whose consumer is a log
	cannotSplit                 bool // the server lacks $changeStreamSplitLargeEvent

	// See follower_lookup.go. Large documents halve the number of changes that are looked up together.
	looksUp  bool
	halvings int
	// guardLookUp may be nil. It runs the look-up of a collection, and returns errLookUpFailed if only that collection is to fail.
	guardLookUp func(_ context.Context, name string, read func(context.Context) error) error

	// copied may be nil, and reports whether a snapshot stands for a change.
	copied func(_ context.Context, e *event, id bson.RawValue, at bson.Timestamp) (bool, error)

	database, collection string // of the previous change, to save allocations
	wanted               bool
}

func (f *follower) fetch(ctx context.Context) error {
	for len(f.at.Snapshot) > 0 {
		if err := f.snapshot(ctx); err != nil {
			return f.client.failure("snapshot of "+f.at.Snapshot[0], err)
		}
		f.at.Snapshot, f.at.Range = f.at.Snapshot[1:], idRange{}
	}
	return f.stream(ctx)
}

// stream reads one cursor after another.
func (f *follower) stream(ctx context.Context) error {
	for !f.snapshotOnly {
		err := f.follow(ctx)
		if token := undividedToken(f.at.Token); token != nil && hasCode(err, codeChangeStreamFatal) {
			f.at.Token = token
			continue
		}
		if hasCode(err, codeHistoryLost, codeChangeStreamFatal) {
			err = connectors.Permanent(fmt.Errorf("the oplog no longer has the job's position, so changes are lost (%w): enlarge the oplog; %s",
				err, cmp.Or(f.lostAdvice, "then start the job without its checkpoint")))
		}
		if err != nil {
			return f.client.failure("changes of "+f.at.Selection, err)
		}
	}
	return nil
}

// snapshot reads the rest of one collection, in a session whose reads include everything up to the start (I2).
func (f *follower) snapshot(ctx context.Context) error {
	database, name, _ := strings.Cut(f.at.Snapshot[0], ".")
	return f.readingAfter(ctx, f.at.Start, database, name, f.copyCollection)
}

func (f *follower) copyCollection(ctx context.Context, c *mongo.Collection) error {
	database, name := c.Database().Name(), c.Name()
	left, err := c.EstimatedDocumentCount(ctx)
	if err != nil {
		return err
	}
	known := f.at.Range.From == nil
	err = query{fetchSize: f.fetchSize}.scan(ctx, c, &f.at.Range, func(docs []bson.Raw) error {
		page := make([]event, len(docs))
		for i, doc := range docs {
			page[i] = event{op: Snapshot, database: database, collection: name, doc: doc}
		}
		if left = max(0, left-int64(len(docs))); !known {
			return f.deliver(page, -1)
		}
		return f.deliver(page, left)
	})
	if err != nil {
		return err
	}
	return f.deliver(make([]event, 1), -1)
}

// pipeline filters by collection on the server. It also drops the description of an update, with which the event of a
// large document would exceed the size limit of BSON.
func (f *follower) pipeline() bson.A {
	stages := bson.A{bson.M{"$project": bson.M{"updateDescription": 0}}}
	if f.selected.single() {
		return stages
	}
	matches := func(input any, pattern fmt.Stringer) bson.M {
		return bson.M{"$regexMatch": bson.M{"input": input, "regex": bson.M{"$literal": pattern.String()}}}
	}
	whole := bson.M{"$concat": bson.A{"$ns.db", ".", "$ns.coll"}}
	return append(stages, bson.M{"$match": bson.M{"$expr": bson.M{"$or": bson.A{
		bson.M{"$in": bson.A{"$operationType", bson.A{"rename", "invalidate"}}},
		bson.M{"$and": bson.A{
			matches("$ns.db", f.selected.databases),
			bson.M{"$or": bson.A{matches("$ns.coll", f.selected.collections), matches(whole, f.selected.collections)}},
		}},
	}}}})
}

func (f *follower) watch(ctx context.Context) (*mongo.ChangeStream, error) {
	o := options.ChangeStream().SetBatchSize(int32(f.fetchSize)).SetMaxAwaitTime(awaitTime).SetFullDocument(options.UpdateLookup)
	if f.postImages || f.looksUp { // the server would require them also of the collections that are not selected
		o.SetFullDocument(options.WhenAvailable)
	}
	if f.preImages {
		o.SetFullDocumentBeforeChange(options.WhenAvailable)
	}
	if f.reportsCreations {
		o.SetShowExpandedEvents(true)
	}
	if f.at.Token != nil {
		o.SetStartAfter(bson.Raw(f.at.Token))
	} else {
		o.SetStartAtOperationTime(&bson.Timestamp{T: f.at.Start.T, I: f.at.Start.I + 1})
	}
	open := f.client.Watch
	if s := f.selected; s.single() {
		open = f.client.Database(s.database).Collection(s.collection).Watch
	} else if s.database != "" {
		open = f.client.Database(s.database).Watch
	}
	if f.preImages && !f.cannotSplit { // only a change with two documents can be too large
		stream, err := open(ctx, append(f.pipeline(), bson.M{"$changeStreamSplitLargeEvent": bson.M{}}), o)
		f.cannotSplit = hasCode(err, codeUnknownStage)
		if !f.cannotSplit {
			return stream, err
		}
		f.log.Warn("the server is older than MongoDB 6.0.9, so the job fails if the two images of a change exceed 16 MiB together")
	}
	return open(ctx, f.pipeline(), o)
}

// follow reads one cursor. It returns nil if the server has closed that, as it does after a drop.
func (f *follower) follow(ctx context.Context) (err error) {
	if f.sharded, err = f.client.isSharded(ctx); err != nil {
		return err
	}
	stream, err := f.watch(ctx)
	if err != nil {
		return err
	}
	defer closing(stream.Close)
	var copies arena
	var parts fragments
	for {
		page, err := f.readReply(ctx, stream, &copies, &parts)
		if err == nil && !parts.within {
			// The reply's own token advances while the collections are idle, and so stays within the oplog.
			if token := stream.ResumeToken(); len(page) > 0 && token != nil {
				page[len(page)-1].token = bytes.Clone(token)
			} else if token != nil && !bytes.Equal(token, f.at.Token) {
				page = []event{{token: bytes.Clone(token)}}
			}
		}
		if len(page) > 0 || err == nil && !parts.within {
			if err := f.sendCompleted(ctx, page); err != nil {
				return err
			}
		}
		if err != nil || stream.ID() == 0 {
			return err
		}
		if !f.sharded { // a sharded cluster may send a backlog in small replies
			f.pacer.await(ctx, f.fetchSize)
		}
	}
}

// readReply returns the changes that end in the next reply of a stream. With an error, it returns those that precede it.
func (f *follower) readReply(ctx context.Context, stream *mongo.ChangeStream, copies *arena, parts *fragments) (page []event, err error) {
	for more := true; more && stream.TryNext(ctx); more = stream.RemainingBatchLength() > 0 {
		if page == nil {
			page = make([]event, 0, stream.RemainingBatchLength()+2)
		}
		change := stream.Current
		f.pacer.count(change)
		if f.preImages {
			change, err = parts.join(change)
		}
		if err != nil {
			return page, err
		} else if change == nil {
			continue
		}
		e, err := f.parse(ctx, copies.copy(change))
		if err != nil {
			return page, err
		}
		page = append(page, e)
	}
	return page, stream.Err()
}

func (f *follower) send(page []event) error {
	pending := int64(0)
	if len(page) >= f.fetchSize {
		pending = -1 // the server does not say how far behind a stream is
	}
	if len(page) > 0 {
		f.at.Token = page[len(page)-1].token
	}
	return f.deliver(page, pending)
}

func (f *follower) parse(ctx context.Context, raw bson.Raw) (e event, err error) {
	var kind []byte
	var key, namespace, to bson.Raw
	var at bson.Timestamp
	inTransaction := false
	for rest := []byte(raw[4:]); len(rest) > 1; {
		element, after, ok := bsoncore.ReadElement(rest)
		if rest = after; !ok {
			return e, connectors.Permanent(errors.New("a change is not valid BSON"))
		}
		v := element.Value()
		doc, _ := v.DocumentOK()
		switch string(element.KeyBytes()) {
		case "_id":
			e.token = bson.Raw(doc)
		case "operationType":
			kind = stringBytes(v)
		case "fullDocument":
			e.doc = bson.Raw(doc)
		case "fullDocumentBeforeChange":
			e.before = bson.Raw(doc)
		case "documentKey":
			key = bson.Raw(doc)
		case "ns":
			namespace = bson.Raw(doc)
		case "to":
			to = bson.Raw(doc)
		case "wallTime":
			ms, _ := v.DateTimeOK()
			e.time = flow.Time(ms)
		case "clusterTime":
			at.T, at.I, _ = v.TimestampOK()
			e.time = cmp.Or(e.time, flow.Time(at.T)*1000)
		case "txnNumber":
			inTransaction = true
		}
	}
	if inTransaction {
		e.transaction = at
	}
	wanted := f.note(namespace)
	if wanted && f.origins {
		e.origin = originOf(raw, at)
	}
	e.database, e.collection, e.change, e.clusterTime = f.database, f.collection, true, at
	switch string(kind) {
	case "insert":
		e.op = Inserted
	case "update", "replace": // without a document if it was deleted since, which a later event reports, or see shardkey.go
		e.op = Updated
	case "delete":
		e.op, e.doc = Deleted, key
	case "drop", "rename":
		e.moved, e.gone = f.reportsMoves, string(kind) == "drop"
		if e.moved && f.note(to) {
			e.to = f.database + "." + f.collection
		} else if !e.moved && (wanted || f.note(to)) {
			err = f.dropped(string(kind))
		}
		fallthrough
	default:
		wanted, e.created = false, string(kind) == "create"
	}
	if wanted && f.copied != nil {
		var copied bool
		if copied, err = f.copied(ctx, &e, key.Lookup("_id"), at); err != nil {
			return e, err
		}
		wanted = !copied
	}
	if wanted && string(kind) == "update" && !f.postImages && (!f.looksUp || len(e.doc) == 0) {
		e.lookUpKey = key
	}
	if wanted {
		err = f.complete(ctx, &e, raw)
	}
	if !wanted || len(e.doc) == 0 {
		e.doc = nil
	}
	return e, err
}

// complete checks the images of a selected change, and corrects it for a sharded cluster.
func (f *follower) complete(ctx context.Context, e *event, change bson.Raw) error {
	e.problem = f.missingImage(e)
	switch {
	case e.problem != nil && !f.reportsMoves:
		return connectors.Permanent(e.problem)
	case e.problem != nil, !f.sharded, f.looksUp && e.lookUpKey != nil:
		return nil
	}
	return f.correctForShardKey(ctx, e, change)
}

// originOf describes a change with its cluster time.
func originOf(change bson.Raw, at bson.Timestamp) *database.Origin {
	o := &database.Origin{Position: uint64(at.T)<<32 | uint64(at.I)}
	if session, ok := change.Lookup("lsid").DocumentOK(); ok {
		_, id, _ := session.Lookup("id").BinaryOK()
		o.Number, _ = change.Lookup("txnNumber").AsInt64OK()
		o.Session, o.Transaction = session.String(), fmt.Sprintf("%x:%d", id, o.Number)
	}
	return o
}

// stringBytes returns the content of a BSON string without copying it.
func stringBytes(v bsoncore.Value) []byte {
	if v.Type != bsoncore.TypeString || len(v.Data) < 5 {
		return nil
	}
	return v.Data[4 : len(v.Data)-1]
}

// note remembers the names in a namespace, and reports whether they are selected.
func (f *follower) note(namespace bson.Raw) bool {
	if len(namespace) == 0 {
		return false
	}
	d := bsoncore.Document(namespace)
	if db, name := stringBytes(d.Lookup("db")), stringBytes(d.Lookup("coll")); string(db) != f.database || string(name) != f.collection {
		f.database, f.collection = string(db), string(name)
		f.wanted = f.selected.has(f.database, f.collection)
	}
	return f.wanted
}

func (f *follower) dropped(how string) error {
	name := f.database + "." + f.collection
	if !f.ignoreDrops {
		return connectors.Permanent(fmt.Errorf("%s of collection %s: the server reports no changes for its documents; start the job "+
			"without its checkpoint, or to keep the rows set IgnoreDrops ('scan.ignore-drops' in SQL)", how, name))
	}
	if f.log != nil {
		f.log.Warn("a collection was dropped or renamed, and its rows are kept", "collection", name)
	}
	return nil
}
