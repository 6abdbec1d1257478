package mongodb

import (
	"context"
	"errors"

	"go.mongodb.org/mongo-driver/v2/bson"
	"go.mongodb.org/mongo-driver/v2/mongo"
)

// A change stream can deliver an update with its post-image, or with the document as it is now, but that choice applies to all collections.
// To use post-images where they exist, the follower asks for post-images, and itself looks up the documents of the updates that have none.

// lookUpBytes bounds the documents that are looked up for one page.
const lookUpBytes = 32 << 20

var errLookUpTooLarge = errors.New("the documents are too large for one page")

// sendCompleted looks up the missing documents of a page, and sends it in as many parts as their size requires.
func (f *follower) sendCompleted(ctx context.Context, page []event) error {
	if !f.looksUp || len(page) == 0 {
		return f.send(page)
	}
	for len(page) > 0 {
		part := page[:min(len(page), max(1, f.fetchSize>>f.halvings))]
		size, err := f.lookUp(ctx, part)
		switch {
		case errors.Is(err, errLookUpTooLarge):
			for f.fetchSize>>f.halvings > len(part)/2 {
				f.halvings++
			}
			continue
		case err != nil:
			return err
		case size < lookUpBytes/4:
			f.halvings = max(0, f.halvings-1)
		}
		if err := f.send(part); err != nil {
			return err
		}
		clear(part)
		page = page[len(part):]
	}
	return nil
}

// lookUp sets the documents of the updates without a post-image, with one query for each collection. It returns their size.
func (f *follower) lookUp(ctx context.Context, page []event) (size int, _ error) {
	var latest bson.Timestamp
	updates := map[[2]string]map[string][]*event{} // by collection, and by the bound at the _id
	for i := range page {
		e := &page[i]
		if e.lookUpKey == nil {
			continue
		}
		name, id := [2]string{e.database, e.collection}, string(boundOf(e.lookUpKey))
		if updates[name] == nil {
			updates[name] = map[string][]*event{}
		}
		updates[name][id], e.doc, latest = append(updates[name][id], e), nil, e.clusterTime
	}
	for name, byKey := range updates {
		ids := make(bson.A, 0, len(byKey))
		for id := range byKey {
			ids = append(ids, bson.Raw(id).Lookup("_id"))
		}
		assign := func(docs []bson.Raw) error {
			for _, doc := range docs {
				for _, e := range byKey[string(boundOf(doc))] {
					e.doc, size = doc, size+len(doc)
				}
			}
			if size > lookUpBytes && len(page) > 1 {
				return errLookUpTooLarge
			}
			return nil
		}
		err := f.findDocuments(ctx, latest, name, ids, assign)
		if err != nil && !errors.Is(err, errLookUpFailed) {
			return 0, err
		}
		for _, events := range byKey {
			for _, e := range events {
				e.problem = err
			}
		}
	}
	return size, nil
}

// findDocuments passes the documents with some IDs to each, as they are after a cluster time. name has a database and a collection.
func (f *follower) findDocuments(ctx context.Context, after bson.Timestamp, name [2]string, ids bson.A, each func([]bson.Raw) error) error {
	read := func(ctx context.Context) error {
		return f.readingAfter(ctx, after, name[0], name[1], func(ctx context.Context, c *mongo.Collection) error {
			cursor, err := c.Find(ctx, bson.M{"_id": bson.M{"$in": ids}})
			if err != nil {
				return err
			}
			return eachPage(ctx, cursor, each)
		})
	}
	if f.guardLookUp == nil {
		return read(ctx)
	}
	return f.guardLookUp(ctx, name[0]+"."+name[1], read)
}
