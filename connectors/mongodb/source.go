package mongodb

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math"
	"slices"

	"go.mongodb.org/mongo-driver/v2/bson"
	"go.mongodb.org/mongo-driver/v2/mongo"
	"go.mongodb.org/mongo-driver/v2/mongo/options"

	"github.com/weirstream/weir/connectors"
	"github.com/weirstream/weir/connectors/kit"
	"github.com/weirstream/weir/flow"
)

// DefaultSplitBytes is the default size of a split.
const DefaultSplitBytes = 64 << 20

const (
	// maxSplits keeps checkpoints small. Larger collections get larger splits.
	maxSplits = 10_000
	// maxWalked is the most documents whose index is walked to find the bounds of splits, which takes a few seconds.
	maxWalked       = 5_000_000
	samplesPerSplit = 10
)

// Splitting is the way in which a collection is divided into ranges of _id.
type Splitting uint8

// The ways to split.
const (
	// Auto is Walk for up to five million documents, and Sample above.
	Auto Splitting = iota
	// Walk reads the _id index, and gives splits of equal size.
	Walk
	// Sample takes the bounds from random documents.
	Sample
	// Single makes one split.
	Single
)

// SourceConfig configures a scan of a collection.
type SourceConfig[T any] struct {
	Server               Server
	Database, Collection string
	// Filter is a query document, such as bson.M{"status": "paid"}; nil reads all documents.
	Filter any
	// Fields are the top-level fields to read beside _id; nil reads whole documents.
	Fields []string
	// Decode fills in v, which is zeroed before the call, and may keep doc. The default is bson.Unmarshal. An error
	// rejects the document. Subtasks call it concurrently.
	Decode    func(doc bson.Raw, v *T) error
	Splitting Splitting
	// SplitBytes is the approximate size of a split; 0 means DefaultSplitBytes. SplitDocuments replaces it with a count.
	SplitBytes, SplitDocuments int64
	// FetchSize is the most documents in one reply; 0 means DefaultFetchSize.
	FetchSize int
}

// Source returns a bounded source of the documents of a collection. Each document that exists throughout the scan is
// read exactly once. A view or a time series collection is one split, and must not change during the scan.
func Source[T any](c SourceConfig[T]) connectors.Source[T] {
	c.FetchSize, c.SplitBytes = cmp.Or(c.FetchSize, DefaultFetchSize), cmp.Or(c.SplitBytes, DefaultSplitBytes)
	if c.Decode == nil {
		c.Decode = unmarshal[T]
	}
	return &source[T]{c}
}

type source[T any] struct{ config SourceConfig[T] }

func (s *source[T]) namespace() string { return s.config.Database + "." + s.config.Collection }
func (s *source[T]) Bounded() bool     { return true }

func (s *source[T]) Check() error {
	c := &s.config
	if c.FetchSize < 0 || c.FetchSize > math.MaxInt32 || c.SplitBytes < 0 || c.SplitDocuments < 0 || c.Splitting > Single {
		return errors.New("mongodb: the fetch size or the size of splits is out of range")
	}
	if _, err := bson.Marshal(query{filter: c.Filter}.match()); err != nil {
		return fmt.Errorf("mongodb: Filter is not a document: %w", err)
	}
	return cmp.Or(c.Server.check(), checkNamespace(c.Database, c.Collection))
}

// scanState is the state of a split, which checkpoints keep as JSON.
type scanState struct {
	Namespace string `json:"collection"`
	// UUID tells the collection from a later one with the same name.
	UUID []byte `json:"uuid,omitempty"`
	idRange
	// Sorted is for a collection without an _id index, whose position is Read.
	Sorted bool `json:"sorted,omitempty"`
	// Read counts the documents that were consumed, of an estimated Size; -1 if there is no estimate.
	Read int64 `json:"read,omitempty"`
	Size int64 `json:"size"`
}

func (s *source[T]) Enumerator() (connectors.Enumerator, error) {
	return kit.DiscoverOnce(connectors.Pull, func(ctx context.Context) (splits []connectors.Split, err error) {
		c, err := s.config.Server.connect()
		if err != nil {
			return nil, err
		}
		defer func() { _ = c.close() }() // it has only read
		err = (&kit.Retry{GiveUp: c.server.giveUp()}).Do(ctx, func() (err error) {
			splits, err = s.split(ctx, c.Database(s.config.Database).Collection(s.config.Collection))
			return c.failure("collection "+s.namespace(), err)
		})
		return splits, err
	}), nil
}

// describe fails if the collection does not exist: a mistyped name would otherwise read as an empty table.
func describe(ctx context.Context, c *mongo.Collection) (uuid []byte, indexed bool, err error) {
	specs, err := c.Database().ListCollectionSpecifications(ctx, bson.M{"name": c.Name()})
	switch {
	case hasCode(err, codeUnauthorized): // a user who may only find
		return nil, true, nil
	case err != nil:
		return nil, false, err
	case len(specs) == 0:
		return nil, false, connectors.Permanent(errors.New("it does not exist"))
	case specs[0].UUID != nil:
		uuid = specs[0].UUID.Data
	}
	return uuid, specs[0].Type == "collection", nil
}

func (s *source[T]) split(ctx context.Context, c *mongo.Collection) (splits []connectors.Split, err error) {
	uuid, indexed, err := describe(ctx, c)
	if err != nil {
		return nil, err
	}
	state := scanState{Namespace: s.namespace(), UUID: uuid, Sorted: !indexed, Size: -1}
	var bounds [][]byte
	if indexed {
		count, err := c.EstimatedDocumentCount(ctx)
		if err == nil {
			bounds, err = s.bounds(ctx, c, count)
		}
		if state.Size = count / int64(len(bounds)+1); err != nil {
			return nil, err
		}
	}
	for i, to := range append(bounds, nil) {
		state.From, state.To = state.To, to
		splits = append(splits, kit.NewSplit(fmt.Sprint(state.Namespace, "/", i), state))
	}
	return splits, nil
}

// bounds returns the ascending values of _id at which splits begin, except the first split.
func (s *source[T]) bounds(ctx context.Context, c *mongo.Collection, count int64) (bounds [][]byte, err error) {
	each, how := s.config.SplitDocuments, s.config.Splitting
	if how == Single || count == 0 {
		return nil, nil
	}
	if each == 0 {
		size, err := averageSize(ctx, c)
		if err != nil {
			return nil, err
		}
		each = s.config.SplitBytes / size
	}
	if each = max(each, count/maxSplits+1); count <= each {
		return nil, nil
	}
	if how == Sample || how == Auto && count > maxWalked {
		return sampleBounds(ctx, c, (count+each-1)/each)
	}
	for last := []byte(nil); len(bounds) < 2*maxSplits; bounds = append(bounds, last) { // the count is an estimate
		last, err = boundAfter(ctx, c, last, each)
		if last == nil {
			break
		}
	}
	return bounds, err
}

// averageSize measures the first documents, which needs no privilege beyond reading.
func averageSize(ctx context.Context, c *mongo.Collection) (int64, error) {
	const measured = 1000
	cursor, err := c.Aggregate(ctx, bson.A{
		bson.M{"$limit": measured}, bson.M{"$group": bson.M{"_id": nil, "size": bson.M{"$avg": bson.M{"$bsonSize": "$$ROOT"}}}},
	})
	var found []struct{ Size float64 }
	if err == nil {
		err = cursor.All(ctx, &found)
	}
	if len(found) == 0 {
		return 1, err
	}
	return max(1, int64(found[0].Size)), err
}

func sampleBounds(ctx context.Context, c *mongo.Collection, splits int64) (bounds [][]byte, err error) {
	cursor, err := c.Aggregate(ctx, bson.A{
		bson.M{"$sample": bson.M{"size": splits * samplesPerSplit}}, bson.M{"$project": byID}, bson.M{"$sort": byID},
	}, options.Aggregate().SetAllowDiskUse(true))
	if err != nil {
		return nil, err
	}
	defer closing(cursor.Close)
	for n := 0; cursor.Next(ctx); n++ {
		if n > 0 && n%samplesPerSplit == 0 {
			bounds = append(bounds, boundOf(cursor.Current))
		}
	}
	return slices.CompactFunc(bounds, slices.Equal), cursor.Err() // a sample may have a document twice
}

func (s *source[T]) Reader(ctx connectors.ReaderContext) (connectors.Reader[T], error) {
	if err := s.Check(); err != nil {
		return nil, err
	}
	c, err := s.config.Server.connect()
	if err != nil {
		return nil, err
	}
	return &scanReader[T]{s, ctx, c}, nil
}

type scanReader[T any] struct {
	source *source[T]
	ctx    connectors.ReaderContext
	client *client
}

func (r *scanReader[T]) Close() error { return r.client.close() }

func (r *scanReader[T]) Open(split connectors.Split) (connectors.SplitReader[T], error) {
	c, s := &r.source.config, &scanSplit[T]{}
	err := kit.DecodeState(split, &s.state)
	if err != nil {
		return nil, err
	}
	if s.state.Namespace != r.source.namespace() {
		return nil, kit.SourceMismatch(s.state.Namespace, r.source.namespace())
	}
	decode := func(doc *bson.Raw, v *T) error { return c.Decode(*doc, v) }
	if s.decoder, err = kit.NewDecoder(kit.Decoding[bson.Raw, T]{Decode: decode}, &r.ctx, c.Server.giveUp()); err != nil {
		return nil, err
	}
	s.Pages = kit.NewPages[bson.Raw](&r.ctx, split.ID, c.Server.giveUp())
	ahead := s.state
	s.Start(func(ctx context.Context) error {
		return r.client.failure("collection "+ahead.Namespace, r.fetch(ctx, &ahead, s.Pages))
	})
	return s, nil
}

func (r *scanReader[T]) fetch(ctx context.Context, at *scanState, pages *kit.Pages[bson.Raw]) error {
	c := &r.source.config
	collection, q := r.client.Database(c.Database).Collection(c.Collection), query{c.Filter, c.Fields, c.FetchSize}
	if uuid, _, err := describe(ctx, collection); err != nil {
		return err
	} else if uuid != nil && at.UUID != nil && !slices.Equal(uuid, at.UUID) {
		return connectors.Permanent(errors.New("it was dropped and created again during the scan: start the job without its checkpoint"))
	}
	if at.Sorted {
		return q.scanSorted(ctx, collection, &at.Read, func(page []bson.Raw) error { return pages.Send(page, -1) })
	}
	return q.scan(ctx, collection, &at.idRange, func(page []bson.Raw) error {
		at.Read += int64(len(page))
		return pages.Send(page, max(0, at.Size-at.Read))
	})
}

// scanSplit is the kit.Input of its decoder.
type scanSplit[T any] struct {
	*kit.Pages[bson.Raw]
	decoder *kit.Decoder[bson.Raw, T]
	state   scanState
	last    bson.Raw
}

func (s *scanSplit[T]) Poll(most int, emit func(v *T, t flow.Time)) (connectors.Status, flow.Time, error) {
	return s.decoder.Poll(s, most, emit)
}

func (s *scanSplit[T]) Peek() (*bson.Raw, flow.Time, connectors.Status, error) {
	doc, status, err := s.Next()
	return doc, flow.MinTime, status, err
}

func (s *scanSplit[T]) Advance() {
	s.last = *s.Take()
	s.Consumed.Bytes += int64(len(s.last))
	s.state.Read++
}

func (s *scanSplit[T]) Letter(doc *bson.Raw) connectors.DeadLetter {
	return Letter(s.state.Namespace, *doc)
}

func (s *scanSplit[T]) Position() []byte {
	if s.last != nil && !s.state.Sorted {
		s.state.pass(s.last)
	}
	return kit.EncodeState(s.state)
}
