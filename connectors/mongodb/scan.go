package mongodb

import (
	"context"
	"errors"
	"slices"
	"strings"

	"go.mongodb.org/mongo-driver/v2/bson"
	"go.mongodb.org/mongo-driver/v2/mongo"
	"go.mongodb.org/mongo-driver/v2/mongo/options"
	"go.mongodb.org/mongo-driver/v2/x/bsonx/bsoncore"
)

// DefaultFetchSize is the default number of documents in one reply of the server. A reply has at most 16 MiB.
const DefaultFetchSize = 2048

var byID = bson.D{{Key: "_id", Value: 1}}

// idRange is what remains to be read of a range of the _id index. Its bounds are documents {_id: value}; nil is open.
type idRange struct {
	From []byte `json:"from,omitempty"`
	// After says that the document at From was read.
	After bool   `json:"after,omitempty"`
	To    []byte `json:"to,omitempty"`
}

// boundOf returns the bound at a document.
func boundOf(doc bson.Raw) []byte {
	id := doc.Lookup("_id")
	value := bsoncore.Value{Type: bsoncore.Type(id.Type), Data: id.Value}
	return bsoncore.BuildDocument(nil, bsoncore.AppendValueElement(nil, "_id", value))
}

// boundAfter returns the bound that is so many documents above another, or nil if there is none.
func boundAfter(ctx context.Context, c *mongo.Collection, from []byte, documents int64) ([]byte, error) {
	if slices.Equal(from, maxBound) {
		return nil, nil
	}
	o := options.FindOne().SetHint(byID).SetSort(byID).SetProjection(byID).SetSkip(documents)
	if from != nil {
		o.SetMin(bson.Raw(from))
	}
	switch doc, err := c.FindOne(ctx, bson.D{}, o).Raw(); {
	case errors.Is(err, mongo.ErrNoDocuments), err == nil && slices.Equal(boundOf(doc), from): // shards can share an _id
		return nil, nil
	case err != nil:
		return nil, err
	default:
		return boundOf(doc), nil
	}
}

func (r *idRange) pass(doc bson.Raw) { r.From, r.After = boundOf(doc), true }

// query describes the documents that a scan requests.
type query struct {
	filter    any
	fields    []string
	fetchSize int
}

// projection returns nil for whole documents. The server takes a name with a dot or a dollar sign for a path.
func projection(fields []string) bson.D {
	if fields == nil || slices.ContainsFunc(fields, func(f string) bool { return f == "" || strings.ContainsAny(f, ".$") }) {
		return nil
	}
	d := slices.Clone(byID)
	for i, f := range fields {
		if f != "_id" && !slices.Contains(fields[:i], f) {
			d = append(d, bson.E{Key: f, Value: 1})
		}
	}
	return d
}

func (q query) match() any {
	if q.filter == nil {
		return bson.D{}
	}
	return q.filter
}

// scan sends the documents of r, and advances r past each page that was sent.
func (q query) scan(ctx context.Context, c *mongo.Collection, r *idRange, send func(page []bson.Raw) error) error {
	if !slices.Equal(r.From, maxBound) {
		o := options.Find().SetHint(byID).SetSort(byID) // I1
		if r.From != nil {
			o.SetMin(bson.Raw(r.From))
		}
		if r.To != nil {
			o.SetMax(bson.Raw(r.To))
		}
		if err := q.find(ctx, c, q.match(), o, r, send); err != nil || r.To != nil {
			return err
		}
	}
	// With a lower bound alone, the server stops before the _id MaxKey.
	return q.find(ctx, c, bson.M{"$and": bson.A{bson.Raw(maxBound), q.match()}}, options.Find(), r, send)
}

var maxBound = bsoncore.BuildDocument(nil, bsoncore.AppendMaxKeyElement(nil, "_id"))

func (q query) find(
	ctx context.Context, c *mongo.Collection, filter any, o *options.FindOptionsBuilder, r *idRange, send func([]bson.Raw) error,
) error {
	if p := projection(q.fields); p != nil {
		o.SetProjection(p)
	}
	cursor, err := c.Find(ctx, filter, o.SetBatchSize(int32(q.fetchSize)))
	if err != nil {
		return err
	}
	repeats := r.After
	return eachPage(ctx, cursor, func(page []bson.Raw) error {
		if repeats && slices.Equal(boundOf(page[0]), r.From) {
			page = page[1:]
		}
		if repeats = false; len(page) == 0 {
			return nil
		}
		if err := send(page); err != nil {
			return err
		}
		r.pass(page[len(page)-1])
		return nil
	})
}

// scanSorted reads a view or a time series collection, which has no unique index. It sorts whole documents, so that a
// count is a position.
func (q query) scanSorted(ctx context.Context, c *mongo.Collection, skip *int64, send func(page []bson.Raw) error) error {
	cursor, err := c.Aggregate(ctx, bson.A{
		bson.M{"$match": q.match()}, bson.M{"$replaceWith": bson.M{"d": "$$ROOT"}}, bson.M{"$sort": bson.M{"d": 1}},
		bson.M{"$skip": *skip}, bson.M{"$replaceWith": "$d"},
	}, options.Aggregate().SetAllowDiskUse(true).SetBatchSize(int32(q.fetchSize)))
	if err != nil {
		return err
	}
	return eachPage(ctx, cursor, func(page []bson.Raw) error {
		*skip += int64(len(page))
		return send(page)
	})
}

// eachPage passes on a copy of each reply that has documents, and closes the cursor.
func eachPage(ctx context.Context, cursor *mongo.Cursor, send func(page []bson.Raw) error) error {
	defer closing(cursor.Close)
	var page []bson.Raw
	var copies arena
	for cursor.Next(ctx) {
		left := cursor.RemainingBatchLength()
		if page == nil {
			page = make([]bson.Raw, 0, left+1)
		}
		if page = append(page, copies.copy(cursor.Current)); left == 0 {
			if err := send(page); err != nil {
				return err
			}
			page = nil
		}
	}
	return cursor.Err()
}

// arena copies small documents into shared blocks, which are never reused.
type arena []byte

const arenaBlock = 32 << 10

func (a *arena) copy(doc []byte) bson.Raw {
	if len(doc) > cap(*a)-len(*a) {
		*a = make([]byte, 0, max(arenaBlock, len(doc)))
	}
	start := len(*a)
	*a = append(*a, doc...)
	return bson.Raw((*a)[start:len(*a):len(*a)])
}
