package mongodb

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"time"

	"go.mongodb.org/mongo-driver/v2/bson"
	"go.mongodb.org/mongo-driver/v2/mongo"
	"go.mongodb.org/mongo-driver/v2/mongo/options"
	"go.mongodb.org/mongo-driver/v2/mongo/readconcern"

	"github.com/weirstream/weir/connectors"
	"github.com/weirstream/weir/connectors/database"
	"github.com/weirstream/weir/connectors/kit"
	"github.com/weirstream/weir/internal/cdcprogress"
)

// Capture is a source of many collections with the events of [database.Capture]. It reads one change stream, in one split.
//
// Each collection is a table whose Schema is its database. Its columns are the key _id, of the type "string", and document, of the type
// "json", which is relaxed Extended JSON. Different values of _id have different texts: an ObjectId has its 24 digits, an integer its
// digits, and a string itself. A string that could be taken for another value, and any other value, has its canonical Extended JSON.
//
// A renamed collection is read again. Checkpoints wait for the end of a transaction.
type Capture struct {
	// Server is a replica set or a sharded cluster.
	Server Server
	// Database limits the source to one database. Otherwise the user needs the privileges to read all.
	Database string
	// Filter selects collections, also those that are created later. Any goroutine may call it.
	Filter func(database.TableName) bool
	// These are as in ChangesConfig.
	SkipSnapshot, SnapshotOnly, PostImages bool
	Since                                  time.Time
	FetchSize                              int
	// Snapshot sets the readers and the limits, which count the bytes of BSON. A chunk has at most FetchSize documents. Batches is not called.
	Snapshot database.SnapshotConfig
	// These are as in database.CaptureConfig. With Log and PostImages, updates and deletes have their whole old documents.
	Recopies                  func() []database.Recopy
	Log, Origins, Interleaves bool
	LostAdvice                string
	// StopsTables keeps the source running if one collection cannot be read, or lacks the images that PostImages requires. That collection
	// has no events until the cause is removed, except for its deletes without Log, and then an EventReload. Otherwise the source fails.
	// After its first snapshot, a missing image costs a log or an archive only that change.
	StopsTables bool
	// Archives may be nil, and reports whether the consumer keeps the documents of a collection after their delete or its drop. With it or
	// with Log, updates have their post-images where the server keeps them, and the others cause a warning. Any goroutine may call it.
	Archives func(database.TableName) bool
}

// workingCollection matches the collections that the server fills for $out and similar commands, and then renames.
var workingCollection = regexp.MustCompile(`^tmp(\.agg_out\.|\.mr\.|\w{5}\.(renameCollection|convertToCapped))`)

func (c *Capture) changes() *changes[bson.Raw] {
	return &changes[bson.Raw]{ChangesConfig[bson.Raw]{
		Server: c.Server, Database: c.Database, SkipSnapshot: c.SkipSnapshot, SnapshotOnly: c.SnapshotOnly, Since: c.Since,
		FetchSize: cmp.Or(c.FetchSize, DefaultFetchSize),
	}}
}

func (c *Capture) selection() *selection {
	s, _ := c.changes().selection() // it has no pattern that could be invalid
	s.filter = func(db, collection string) bool {
		return !workingCollection.MatchString(collection) && c.Filter(database.TableName{Schema: db, Name: collection})
	}
	return s
}

func (c *Capture) recopies() []database.Recopy {
	if c.Recopies == nil {
		return nil
	}
	return c.Recopies()
}

// Check implements connectors.Checker.
func (c *Capture) Check() error {
	if c.Filter == nil {
		return errors.New("mongodb: Capture needs a Filter")
	}
	if s := c.Snapshot; min(s.Readers, s.ChunkRows, s.RowsPerSecond, s.BytesPerSecond) < 0 {
		return errors.New("mongodb: the numbers of Snapshot cannot be negative")
	}
	return c.changes().Check()
}

// Bounded implements connectors.Source.
func (c *Capture) Bounded() bool { return c.SnapshotOnly }

// connected calls work with a client, and retries temporary errors.
func (c *Capture) connected(ctx context.Context, what string, work func(*client) error) error {
	if err := c.Check(); err != nil {
		return err
	}
	conn, err := c.Server.connect()
	if err != nil {
		return err
	}
	defer func() { _ = conn.close() }() // it has only read
	return (&kit.Retry{GiveUp: c.Server.giveUp()}).Do(ctx, func() error { return conn.failure(what, work(conn)) })
}

var errNoCollection = errors.New("no collection is selected: check the names, and that the user may list them")

// Enumerator implements connectors.Source.
func (c *Capture) Enumerator() (connectors.Enumerator, error) {
	return kit.DiscoverOnce(connectors.Eager, func(ctx context.Context) ([]connectors.Split, error) {
		var state captureState
		err := c.connected(ctx, "list the collections", func(conn *client) (err error) {
			state, err = c.firstState(ctx, conn)
			return err
		})
		if err != nil {
			return nil, err
		}
		return []connectors.Split{kit.NewSplit("changes", state)}, nil
	}), nil
}

// firstState fixes the start of the stream, and then lists the collections.
func (c *Capture) firstState(ctx context.Context, conn *client) (s captureState, err error) {
	s = captureState{Fresh: true, Behind: true, SnapshotOnly: c.SnapshotOnly, Tables: map[string]uint64{}}
	s.Progress = &cdcprogress.Progress{Filling: true}
	if s.Start, err = conn.clusterTime(ctx); err != nil {
		return s, err
	}
	if !c.Since.IsZero() {
		s.Start = bson.Timestamp{T: uint32(c.Since.Unix())}
	}
	names, err := c.selection().list(ctx, conn, "collection")
	if err == nil && names == nil {
		err = connectors.Permanent(errNoCollection)
	}
	for _, name := range names {
		s.LastID++
		s.Tables[name] = s.LastID
	}
	if !c.SkipSnapshot && c.Since.IsZero() {
		s.Snapshot = names
		for _, r := range c.recopies() { // the first snapshots fulfil them
			s.Recopies = append(s.Recopies, r.ID)
		}
	}
	return s, err
}

// schemaOf describes the collection DATABASE.COLLECTION.
func schemaOf(namespace string, id uint64) *database.TableSchema {
	db, name, _ := strings.Cut(namespace, ".")
	return &database.TableSchema{
		TableName: database.TableName{Schema: db, Name: name}, ID: id, Key: []int{0},
		Columns: []database.ColumnSchema{
			{ID: 1, Name: "_id", Type: "string", NotNull: true}, {ID: 2, Name: "document", Type: "json"},
		},
	}
}

// Describe is [database.DescribeCapture] for MongoDB.
func (c *Capture) Describe(ctx context.Context) (plan database.CapturePlan, err error) {
	err = c.connected(ctx, "describe the collections", func(conn *client) error {
		plan = database.CapturePlan{}
		selected := c.selection()
		names, err := selected.list(ctx, conn, "collection")
		if err != nil {
			return err
		} else if names == nil {
			plan.Problems = append(plan.Problems, errNoCollection)
		}
		for i, name := range names {
			plan.Tables = append(plan.Tables, schemaOf(name, uint64(i+1)))
		}
		f := &follower{client: conn, selected: selected, fetchSize: 1}
		f.at.Start, err = conn.clusterTime(ctx)
		if err == nil && !c.SnapshotOnly {
			var stream *mongo.ChangeStream
			if stream, err = f.watch(ctx); err == nil {
				closing(stream.Close)
			}
		}
		switch {
		case errors.Is(err, errStandalone):
			plan.Problems = append(plan.Problems, fmt.Errorf("%w: start it with --replSet, and run rs.initiate()", err))
		case hasCode(err, codeUnauthorized) && c.Database == "":
			plan.Problems = append(plan.Problems, c.errRole("readAnyDatabase", "admin"))
		case hasCode(err, codeUnauthorized):
			plan.Problems = append(plan.Problems, c.errRole("read", c.Database))
		case err == nil:
			return c.checkImages(ctx, conn, &plan)
		default:
			return err
		}
		return nil
	})
	return plan, err
}

func (c *Capture) errRole(role, db string) error {
	return fmt.Errorf("the user may not read the change stream: run db.grantRolesToUser(%q, [{role: %q, db: %q}])", c.Server.User, role, db)
}

// ReadRows is [database.ReadRows] for MongoDB.
func (c *Capture) ReadRows(ctx context.Context, table database.TableName, keys [][]string, emit func(*database.Event) error) error {
	namespace := table.Schema + "." + table.Name
	schema, all := schemaOf(namespace, 1), keys == nil
	if err := emit(&database.Event{Kind: database.EventSchema, Table: schema}); err != nil {
		return err
	}
	var refusal error
	pass := func(page []bson.Raw) error {
		for _, doc := range page {
			row, err := rowOf(doc)
			if err != nil {
				return connectors.Permanent(err)
			}
			refusal = emit(&database.Event{Kind: database.EventRead, Table: schema, Values: row})
			if refusal != nil {
				return connectors.Permanent(refusal)
			}
		}
		return nil
	}
	var rest idRange
	err := c.connected(ctx, "read "+namespace, func(conn *client) error {
		collection := conn.Database(table.Schema).Collection(table.Name, options.Collection().SetReadConcern(readconcern.Majority()))
		if all {
			return query{fetchSize: DefaultFetchSize}.scan(ctx, collection, &rest, pass)
		}
		for ; len(keys) > 0; keys = keys[1:] {
			id, err := parseKey(strings.Join(keys[0], ""))
			if err != nil {
				return connectors.Permanent(err)
			}
			doc, err := collection.FindOne(ctx, bson.M{"_id": bson.M{"$eq": id}}).Raw()
			if err == nil {
				err = pass([]bson.Raw{doc})
			}
			if err != nil && !errors.Is(err, mongo.ErrNoDocuments) {
				return err
			}
		}
		return nil
	})
	return cmp.Or(refusal, err)
}

// Mark is [database.Mark] for MongoDB.
func (c *Capture) Mark(ctx context.Context) (reached func(split []byte) bool, err error) {
	var end bson.Timestamp
	err = c.connected(ctx, "find the cluster time", func(conn *client) (err error) {
		end, err = conn.clusterTime(ctx)
		return err
	})
	return func(split []byte) bool {
		var s captureState
		return json.Unmarshal(split, &s) == nil && s.reached(end)
	}, err
}

// clusterTime returns the time of the server's last write.
func (c *client) clusterTime(ctx context.Context) (at bson.Timestamp, _ error) {
	reply, err := c.Database("admin").RunCommand(ctx, bson.M{"ping": 1}).Raw()
	if err != nil {
		return at, err
	}
	var replicated bool
	at.T, at.I, replicated = reply.Lookup("operationTime").TimestampOK()
	if !replicated {
		return at, connectors.Permanent(errStandalone)
	}
	return at, nil
}

var errStandalone = errors.New("the server is standalone, and change streams need a replica set, which may have one member")

// list returns the selected collections of a type in order, as DATABASE.COLLECTION.
func (s *selection) list(ctx context.Context, c *client, kind string) (all []string, err error) {
	databases := []string{s.database}
	if s.database == "" {
		if databases, err = c.ListDatabaseNames(ctx, bson.D{}); err != nil {
			return nil, err
		}
	}
	for _, db := range databases {
		if !s.hasDatabase(db) {
			continue
		}
		names, err := c.Database(db).ListCollectionNames(ctx, bson.M{"type": kind}, options.ListCollections().SetAuthorizedCollections(true))
		if err != nil {
			return nil, err
		}
		for _, name := range names {
			if s.has(db, name) {
				all = append(all, db+"."+name)
			}
		}
	}
	slices.Sort(all)
	return all, nil
}
