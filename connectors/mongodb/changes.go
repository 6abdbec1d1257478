package mongodb

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math"
	"regexp"
	"slices"
	"strings"
	"time"

	"go.mongodb.org/mongo-driver/v2/bson"

	"github.com/weirstream/weir/connectors"
	"github.com/weirstream/weir/connectors/kit"
	"github.com/weirstream/weir/flow"
)

// Op is the kind of a Change.
type Op uint8

// The kinds of changes. All but Deleted set the document of their ID, whether or not there is one already.
const (
	Snapshot Op = iota
	Inserted
	Updated
	Deleted
)

// Change is a document of the snapshot, or a change of one.
type Change[T any] struct {
	Op                   Op
	Database, Collection string
	// ID is the document {_id: value} in BSON. As a string it can key a stream.
	ID string
	// Value is the document. For Deleted it is decoded from the document's key: _id, and the shard key if there is one.
	Value T
	// Time is when the change was made, or 0 in the snapshot.
	Time flow.Time
}

// ChangesConfig configures a source of changes.
type ChangesConfig[T any] struct {
	// Server is a replica set or a sharded cluster.
	Server Server
	// Database and Collection are names. An empty one selects all that are not the system's.
	Database, Collection string
	// DatabasePattern and CollectionPattern replace them with regular expressions that must match a whole name.
	// CollectionPattern may match either COLLECTION or DATABASE.COLLECTION.
	DatabasePattern, CollectionPattern string
	// Decode fills in v, which is zeroed before the call, and may keep doc. The default is bson.Unmarshal. An error
	// rejects the change.
	Decode func(doc bson.Raw, v *T) error
	// SkipSnapshot starts with the changes that are made after the job first starts. Since starts with those of its
	// second, and also reads no snapshot.
	SkipSnapshot bool
	Since        time.Time
	// SnapshotOnly ends the input after the snapshot.
	SnapshotOnly bool
	// PostImages gives each update the document as that update left it. The collections need the option
	// changeStreamPreAndPostImages. By default an update has the document as it is when the change is read.
	PostImages bool
	// IgnoreDrops continues with a warning when a collection is dropped or renamed. By default the job fails, because
	// the server reports no deletes for its documents.
	IgnoreDrops bool
	// FetchSize is the most documents or changes in one reply; 0 means DefaultFetchSize.
	FetchSize int
}

// Changes returns a source that reads a snapshot of collections and then their change stream, in one split. Applying
// its records by ID reproduces the collections. Changes that were made during the snapshot may repeat what that has.
func Changes[T any](c ChangesConfig[T]) connectors.Source[Change[T]] {
	if c.FetchSize = cmp.Or(c.FetchSize, DefaultFetchSize); c.Decode == nil {
		c.Decode = unmarshal[T]
	}
	return &changes[T]{c}
}

type changes[T any] struct{ config ChangesConfig[T] }

func (s *changes[T]) Bounded() bool { return s.config.SnapshotOnly }

func (s *changes[T]) Check() error {
	switch c := &s.config; {
	case c.FetchSize < 0 || c.FetchSize > math.MaxInt32:
		return errors.New("mongodb: the fetch size is out of range")
	case c.SnapshotOnly && (c.SkipSnapshot || !c.Since.IsZero()):
		return errors.New("mongodb: SnapshotOnly excludes SkipSnapshot and Since")
	case !c.Since.IsZero() && (c.Since.Unix() <= 0 || c.Since.Unix() > math.MaxUint32):
		return fmt.Errorf("mongodb: the start time %v is out of range", c.Since.UTC())
	}
	_, err := s.selection()
	return cmp.Or(s.config.Server.check(), err)
}

// selection says which collections are read.
type selection struct {
	database, collection   string // empty unless there is just one
	databases, collections *regexp.Regexp
	filter                 func(database, collection string) bool // may be nil
}

func (s *changes[T]) selection() (_ *selection, err error) {
	c := &s.config
	compile := func(name, pattern string) (*regexp.Regexp, error) {
		if name != "" && pattern != "" {
			return nil, fmt.Errorf("mongodb: the name %s and the pattern %s exclude each other", name, pattern)
		}
		re, err := regexp.Compile("^(?:" + cmp.Or(pattern, regexp.QuoteMeta(name), ".*") + ")$")
		if err != nil {
			return nil, fmt.Errorf("mongodb: %w", err)
		}
		return re, nil
	}
	out := &selection{database: c.Database, collection: c.Collection}
	if out.databases, err = compile(c.Database, c.DatabasePattern); err == nil {
		out.collections, err = compile(c.Collection, c.CollectionPattern)
	}
	return out, err
}

func (s *selection) single() bool { return s.database != "" && s.collection != "" }

func (s *selection) String() string {
	return cmp.Or(s.database, s.databases.String()) + "." + cmp.Or(s.collection, s.collections.String())
}

func (s *selection) hasDatabase(name string) bool {
	return s.databases.MatchString(name) && !slices.Contains([]string{"admin", "config", "local"}, name)
}

func (s *selection) has(database, collection string) bool {
	return s.hasDatabase(database) && !strings.HasPrefix(collection, "system.") && (s.filter == nil || s.filter(database, collection)) &&
		(s.collections.MatchString(collection) || s.collection == "" && s.collections.MatchString(database+"."+collection))
}

// changesState is the state of the split, which checkpoints keep as JSON.
type changesState struct {
	Selection string `json:"selection"`
	// Start is the cluster time after which the stream begins while there is no Token (I2).
	Start bson.Timestamp `json:"start"`
	// Snapshot has the collections that remain to be read, as DATABASE.COLLECTION. Range is the position in the first.
	Snapshot []string `json:"snapshot,omitempty"`
	Range    idRange  `json:"range,omitzero"`
	// Unmatched says that there was no collection to take a snapshot of.
	Unmatched bool `json:"unmatched,omitempty"`
	// Token is the resume token.
	Token []byte `json:"token,omitempty"`
}

func (s *changes[T]) Enumerator() (connectors.Enumerator, error) {
	selected, err := s.selection()
	if err != nil {
		return nil, err
	}
	return kit.DiscoverOnce(connectors.Eager, func(ctx context.Context) ([]connectors.Split, error) {
		c, err := s.config.Server.connect()
		if err != nil {
			return nil, err
		}
		defer func() { _ = c.close() }() // it has only read
		state := changesState{Selection: selected.String()}
		err = (&kit.Retry{GiveUp: c.server.giveUp()}).Do(ctx, func() error {
			return c.failure("changes of "+state.Selection, s.locate(ctx, c, selected, &state))
		})
		if err != nil {
			return nil, err
		}
		return []connectors.Split{kit.NewSplit("changes", state)}, nil
	}), nil
}

// locate fixes the start of the stream, and then lists the collections: the stream has all of a later one.
func (s *changes[T]) locate(ctx context.Context, c *client, selected *selection, state *changesState) (err error) {
	if state.Start, err = c.clusterTime(ctx); err != nil {
		return err
	}
	if since := s.config.Since; !since.IsZero() {
		state.Start = bson.Timestamp{T: uint32(since.Unix())}
	}
	if s.config.SkipSnapshot || !s.config.Since.IsZero() {
		return nil
	}
	if state.Snapshot, err = selected.list(ctx, c, "collection"); err != nil {
		return err
	}
	if state.Unmatched = len(state.Snapshot) == 0; state.Unmatched && s.config.SnapshotOnly {
		return connectors.Permanent(errors.New("no such collection exists"))
	}
	return nil
}

func (s *changes[T]) Reader(ctx connectors.ReaderContext) (connectors.Reader[Change[T]], error) {
	if err := s.Check(); err != nil {
		return nil, err
	}
	c, err := s.config.Server.connect()
	if err != nil {
		return nil, err
	}
	if ctx.Log != nil {
		ctx.Log = ctx.Log.With("connector", "mongodb-cdc") // so marked, local SQL jobs print it
	}
	return &changesReader[T]{s, ctx, c, newReplyPacer(&ctx)}, nil
}

type changesReader[T any] struct {
	source *changes[T]
	ctx    connectors.ReaderContext
	client *client
	pacer  replyPacer
}

func (r *changesReader[T]) Close() error { return r.client.close() }

func (r *changesReader[T]) Open(split connectors.Split) (connectors.SplitReader[Change[T]], error) {
	c, s := &r.source.config, &changesSplit[T]{}
	selected, err := r.source.selection()
	if err = cmp.Or(err, kit.DecodeState(split, &s.state)); err != nil {
		return nil, err
	}
	if s.state.Selection != selected.String() {
		return nil, kit.SourceMismatch(s.state.Selection, selected.String())
	}
	s.decoder, err = kit.NewDecoder(kit.Decoding[event, Change[T]]{Decode: func(e *event, v *Change[T]) error {
		if e.doc == nil {
			return kit.ErrSkip
		}
		v.Op, v.Database, v.Collection, v.Time, v.ID = e.op, e.database, e.collection, e.time, string(boundOf(e.doc))
		return c.Decode(e.doc, &v.Value)
	}}, &r.ctx, c.Server.giveUp())
	if err != nil {
		return nil, err
	}
	s.Pages = kit.NewPages[event](&r.ctx, split.ID, c.Server.giveUp())
	f := &follower{
		client: r.client, selected: selected, at: s.state, deliver: s.Send, log: r.ctx.Log, pacer: r.pacer,
		fetchSize: c.FetchSize, snapshotOnly: c.SnapshotOnly, postImages: c.PostImages, ignoreDrops: c.IgnoreDrops,
	}
	if s.state.Unmatched && s.state.Token == nil && r.ctx.Log != nil {
		r.ctx.Log.Warn("no such collection exists yet", "collections", s.state.Selection)
	}
	s.Start(f.fetch)
	return s, nil
}

// changesSplit is the kit.Input of its decoder.
type changesSplit[T any] struct {
	*kit.Pages[event]
	decoder *kit.Decoder[event, Change[T]]
	state   changesState
	last    bson.Raw // of the snapshot, and not in state.Range yet
}

func (s *changesSplit[T]) Poll(most int, emit func(v *Change[T], t flow.Time)) (connectors.Status, flow.Time, error) {
	return s.decoder.Poll(s, most, emit)
}

func (s *changesSplit[T]) Peek() (*event, flow.Time, connectors.Status, error) {
	e, status, err := s.Next()
	if e == nil {
		return nil, 0, status, err
	}
	return e, cmp.Or(e.time, flow.MinTime), status, nil
}

func (s *changesSplit[T]) Advance() {
	switch e := s.Take(); {
	case e.token != nil:
		s.state.Token = e.token
		s.Consumed.Bytes += int64(len(e.doc))
	case e.doc != nil:
		s.last = e.doc
		s.Consumed.Bytes += int64(len(e.doc))
	default:
		s.state.Snapshot, s.state.Range, s.last = s.state.Snapshot[1:], idRange{}, nil
	}
}

func (s *changesSplit[T]) Letter(e *event) connectors.DeadLetter {
	return Letter(e.database+"."+e.collection, e.doc)
}

func (s *changesSplit[T]) Position() []byte {
	if s.last != nil {
		s.state.Range.pass(s.last)
	}
	return kit.EncodeState(s.state)
}
