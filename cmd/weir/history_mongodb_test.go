//go:build linux

package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"go.mongodb.org/mongo-driver/v2/bson"
	"go.mongodb.org/mongo-driver/v2/mongo"
	"go.mongodb.org/mongo-driver/v2/mongo/options"

	"github.com/weirstream/weir/internal/testing/servertest"
	"github.com/weirstream/weir/internal/testing/wait"
)

// mongoHistory has the renamed and the dropped tables, and "gaps", which is replaced as a whole.
type mongoHistory struct {
	*history
	*servertest.Server
	db *mongo.Database
}

// newMongoHistory starts a replica set with one member, and uses its empty database shop.
func newMongoHistory(t *testing.T, flags ...string) *mongoHistory {
	s, prefix, port := servertest.New(t, "WEIR_TEST_MONGODB", "test-pipeline-histories")
	s.Args = []string{
		prefix + "/bin/mongod", "--bind_ip", "127.0.0.1", "--port", fmt.Sprint(port), "--nounixsocket", "--quiet", "--dbpath", s.Dir,
		"--replSet", "set", "--wiredTigerCacheSizeGB", "0.25", "--setParameter", "diagnosticDataCollectionEnabled=false",
	}
	s.Args, s.Ready = append(s.Args, flags...), servertest.Listens(s.Address)
	s.Start()
	client, err := mongo.Connect(options.Client().ApplyURI("mongodb://" + s.Address + "/?directConnection=true"))
	if err == nil {
		t.Cleanup(func() { client.Disconnect(context.Background()) })
		set := bson.M{"_id": "set", "members": bson.A{bson.M{"_id": 0, "host": s.Address}}}
		err = client.Database("admin").RunCommand(t.Context(), bson.M{"replSetInitiate": set}).Err()
	}
	if err != nil {
		t.Fatal(err)
	}
	s.Ready = func() bool {
		_, err := client.Database("probe").Collection("probe").InsertOne(t.Context(), bson.M{})
		return err == nil
	}
	wait.Until(t, "the server is the primary", s.Ready)
	return &mongoHistory{&history{record: newRecord()}, s, client.Database("shop")}
}

func mongoHistories(t *testing.T) func(*history) historySource {
	first := newMongoHistory(t)
	return func(h *history) historySource {
		m := &mongoHistory{h, first.Server, first.db.Client().Database(h.name)}
		for _, target := range slices.Concat([]string{"mark", "gaps"}, renamedTables, droppedTables) {
			h.must(m.create(target))
		}
		return m
	}
}

func (m *mongoHistory) keys(string, []string) (source, sections string) {
	return fmt.Sprintf(`type: mongodb, hosts: '%s', tables: '%s.\.*_[ab]', scan.full-changelog: true`, m.Address, m.name), ""
}

func (m *mongoHistory) crash() {
	m.Kill()
	m.Start()
}

// observe reads the collection that next names, unless a statement has failed.
func (m *mongoHistory) observe(ctx context.Context, next tableState, failure error) (tableState, error) {
	if failure != nil || next.name == "" {
		return next, failure
	}
	var documents []bson.D
	cursor, err := m.db.Collection(next.name).Find(ctx, bson.M{})
	if err == nil {
		err = cursor.All(ctx, &documents)
	}
	for _, d := range documents {
		text, failure := bson.MarshalExtJSON(d, false, false)
		next.rows, err = append(next.rows, historyRow{"_id": fmt.Sprint(d[0].Value), "document": string(text)}), cmp.Or(err, failure)
	}
	next.columns = []string{"_id", "document"}
	return next, err
}

// done records a statement outside of a transaction.
func (m *mongoHistory) done(next tableState, failure error) error {
	next, err := m.observe(context.Background(), next, failure)
	m.add(next)
	return err
}

// fill creates a collection whose changes have their documents.
func (m *mongoHistory) fill(name string, first int) error {
	images := options.CreateCollection().SetChangeStreamPreAndPostImages(bson.M{"enabled": true})
	return cmp.Or(m.db.CreateCollection(context.Background(), name, images), m.insert(context.Background(), name, first, 48))
}

func (m *mongoHistory) create(target string) error {
	m.bases[target] = 100 * m.version
	return m.done(tableState{target: target, name: target + "_a", complete: m.round > 0}, m.fill(target+"_a", m.bases[target]))
}

// insert sets n documents, of which some have a string as their _id.
func (m *mongoHistory) insert(ctx context.Context, name string, first, n int) error {
	var writes []mongo.WriteModel
	version := m.nextVersion()
	for i := first; i < first+n; i++ {
		var id any = i
		if i%5 == 0 {
			id = fmt.Sprint("k", i)
		}
		document := bson.D{{Key: "n", Value: i}, {Key: "v", Value: version}}
		writes = append(writes, mongo.NewReplaceOneModel().SetFilter(bson.M{"_id": id}).SetReplacement(document).SetUpsert(true))
	}
	_, err := m.db.Collection(name).BulkWrite(ctx, writes)
	return err
}

func (m *mongoHistory) write(ctx context.Context, rng *rand.Rand) (_ tableState, text string, err error) {
	targets := slices.DeleteFunc(m.names()[1:], func(target string) bool { return m.tables[target].name == "" })
	t, n := m.tables[pickOne(rng, targets...)], rng.IntN(64)
	kind, some := pickOne(rng, "insert", "insert", "delete", "$inc", "$unset", "$push"), bson.M{"n": bson.M{"$mod": bson.A{11, n % 11}}}
	switch kind {
	case "insert":
		err = m.insert(ctx, t.name, m.bases[t.target]+n, 8)
	case "delete":
		_, err = m.db.Collection(t.name).DeleteMany(ctx, some)
	default:
		field := map[string]bson.M{"$inc": {"a.b": n}, "$unset": {"a.b": ""}, "$push": {"list": "é😀"}}[kind]
		_, err = m.db.Collection(t.name).UpdateMany(ctx, some, bson.M{kind: field, "$set": bson.M{"v": m.nextVersion()}})
	}
	state, err := m.observe(ctx, tableState{target: t.target, name: t.name}, err)
	return state, fmt.Sprint(kind, " ", t.name, " ", n, " as version ", m.version), err
}

func (m *mongoHistory) rename(from, to string) error {
	command := bson.D{
		{Key: "renameCollection", Value: m.name + "." + from}, {Key: "to", Value: m.name + "." + to}, {Key: "dropTarget", Value: true},
	}
	return m.db.Client().Database("admin").RunCommand(context.Background(), command).Err()
}

func (m *mongoHistory) change(rng *rand.Rand) (string, error) {
	ctx, renamed, dropped := context.Background(), m.tables[pickOne(rng, renamedTables...)], m.tables[pickOne(rng, droppedTables...)]
	replaced := tableState{target: "gaps", name: "gaps_a", ddl: true, recopies: true, unlogged: true}
	switch n := rng.IntN(30); {
	case n < 6 && dropped.name == "":
		return "create " + dropped.target, m.create(dropped.target)
	case n == 0:
		return "drop " + dropped.target, m.done(tableState{target: dropped.target, ddl: true}, m.db.Collection(dropped.name).Drop(ctx))
	case n <= 2:
		name := renamed.target + map[byte]string{'a': "_b", 'b': "_a"}[renamed.name[len(renamed.name)-1]]
		next := tableState{target: renamed.target, name: name, ddl: true, recopies: true, restarts: true}
		return "rename to " + name, m.done(next, m.rename(renamed.name, name))
	case n == 3:
		return "replace gaps_a", m.done(replaced, cmp.Or(m.fill("staging", m.bases["gaps"]+rng.IntN(16)), m.rename("staging", "gaps_a")))
	case n == 4:
		most := bson.M{"n": bson.M{"$not": bson.M{"$mod": bson.A{7, rng.IntN(7)}}}}
		_, err := m.db.Collection("gaps_a").Aggregate(ctx, bson.A{bson.M{"$match": most}, bson.M{"$out": "gaps_a"}})
		return "$out to gaps_a", m.done(replaced, err)
	case n > 15:
		state, text, err := m.write(ctx, rng)
		m.add(state)
		return text, err
	}
	return m.transact(rng)
}

// transact runs a transaction, which may be aborted.
func (m *mongoHistory) transact(rng *rand.Rand) (string, error) {
	texts := []string{"begin"}
	err := m.db.Client().UseSession(context.Background(), func(ctx context.Context) error {
		var states []tableState
		session := mongo.SessionFromContext(ctx)
		err := session.StartTransaction()
		for range 2 {
			state, text, failure := m.write(ctx, rng)
			states, texts, err = append(states, state), append(texts, text), cmp.Or(err, failure)
		}
		if err != nil || rng.IntN(6) == 0 {
			texts = append(texts, "abort")
			return errors.Join(err, session.AbortTransaction(ctx))
		}
		m.add(states...)
		return session.CommitTransaction(ctx)
	})
	return strings.Join(texts, "; "), err
}

func (m *mongoHistory) mark() error {
	return m.done(tableState{target: "mark", name: "mark_a"}, m.insert(context.Background(), "mark_a", 1, 1))
}
