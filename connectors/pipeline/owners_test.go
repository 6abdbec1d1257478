package pipeline

import (
	"fmt"
	"log/slog"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/weirstream/weir/connectors/database"
	"github.com/weirstream/weir/connectors/internal/replica"
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/operators"
	"github.com/weirstream/weir/operators/operatortest"
	"github.com/weirstream/weir/sql/formats"
)

const mergingRoutes = `route: [{source-table: 'public.\.*', sink-table: x.all}, {source-table: public.a, sink-table: x.own}]`

// merged is the result of merge.
type merged struct {
	targets map[string]map[string]string // the rows of each by key
	stops   string
	log     string
	keys    int // in state
}

// merge passes changes such as a+1 and a-1 through a converter. A row's value is the name of its table. a=1 is a row of a snapshot,
// a* a Reload, a/ a Drop, ! an EventConsistent, and | a checkpoint and a restore. The keys of the tables have different types.
func merge(t *testing.T, d *definition, script string) merged {
	var log strings.Builder
	tables := map[byte]*database.TableSchema{
		'a': schemaOf(1, "a", "id integer", "v text"), 'b': schemaOf(2, "b", "id bigint", "v text"),
		'c': schemaOf(3, "c", "id numeric(20,0)", "v text"),
	}
	kinds := map[byte]database.EventKind{
		'+': database.EventInsert, '-': database.EventDelete, '=': database.EventRead, '*': database.EventReload, '/': database.EventDrop,
	}
	result := merged{targets: map[string]map[string]string{"all": {}, "own": {}}}
	var saved []*operatortest.Snapshot
	for i, attempt := range strings.Split(script, "|") {
		c := &converter{definition: d}
		h := operatortest.Open(t, operatortest.Setup{New: func() operators.Operator { return c }, Restore: saved, Disk: i%2 == 1})
		c.ctx.Log = slog.New(slog.NewTextHandler(&log, nil))
		h.TakeAll(0) // the checkpoint's own rows
		for change := range strings.FieldsSeq(attempt) {
			e := database.Event{Kind: database.EventConsistent}
			if change != "!" {
				e = rowEvent(kinds[change[1]], tables[change[0]], change[2:]+","+change[:1])
				e.Before = e.Values
			}
			operatortest.Push(h, 0, e, flow.MinTime)
		}
		saved, result.keys = []*operatortest.Snapshot{h.Snapshot()}, 0
		result.stops = string(slices.Concat(c.stops.States()...))
		for at, done := 0, false; !done; {
			at, done = c.owners.keys.Read(at, 1<<20, func(*string, *ownership) bool { result.keys++; return true })
		}
		for _, b := range operatortest.Take[replica.Batch](h, 0) {
			result.apply(t, b)
		}
		h.Close()
	}
	result.log = log.String()
	return result
}

func (m merged) apply(t *testing.T, sent replica.Batch) {
	var b replica.Batch
	encoded, err := replica.Codec{}.Append(nil, &sent)
	if _, err2 := (replica.Codec{}).Read(encoded, &b); err != nil || err2 != nil {
		t.Fatal(err, err2)
	}
	for _, target := range b.Table.Targets {
		for row := 0; row < b.Rows.N && !slices.Contains(b.Spared, target); row++ {
			keyType := b.Table.Columns[0].Type
			if key := formats.TextOf(keyType, b.Rows.Columns[0].Value(keyType, row)); b.Rows.Op(row).Retracts() {
				delete(m.targets[target.Table], key)
			} else {
				m.targets[target.Table][key] = b.Rows.Columns[1].Texts[row]
			}
		}
	}
}

func TestKeysOfMergedTables(t *testing.T) {
	for _, c := range []struct {
		name, script, rows, stop string
		keys                     int
	}{
		{"the insert comes first", "a+1 a+2 b+1 a-1", "1:b 2:a", "", 2},
		{"in several checkpoints", "a+1 | c+1 | a-1", "1:c", "", 1},
		{"there and back", "a+1 b+1 a-1 a+1 b-1", "1:a", "", 1},
		{"the old row is updated just before", "a+3 b+2 a+1 b+1 a-1", "1:b 2:b 3:a", "", 3},
		{"without a snapshot", "b+1 a-1", "1:b", "", 1},
		{"both are deleted", "a+1 b+1 b-1 a-1", "", "", 0},
		{"the log is replayed", "b=1 a+1 a-1 | b+1 !", "1:b", "", 1},
		{"a replaced row is needed again", "a=1 ! | b+1 | b-1", "", "x.all lacks 1 of the rows of public.a", 0},
		{"a new copy lacks the key", "a+1 b+1 a* b-1", "", "", 0},
		{"a table is dropped", "a+1 a+2 b+1 a/ b-1", "2:a", "", 0},
	} {
		got := merge(t, define(t, valid+mergingRoutes), c.script)
		if fmt.Sprint(got.targets["all"]) != "map["+c.rows+"]" || got.keys != c.keys || !strings.Contains(got.stops, c.stop) ||
			c.stop == "" && got.stops != "" || strings.Contains(got.log, "may lack") {
			t.Errorf("%s: got %+v", c.name, got)
		}
	}
}

func TestRowsFromBeforeTheSecondTable(t *testing.T) {
	d := define(t, valid+`route: [{source-table: '(public).\.*', sink-table: $1.all}]`)
	if got := merge(t, d, "a=1 ! | b+1 b-1"); !strings.Contains(got.stops, "public.all lacks 1 of the rows of public.a") {
		t.Errorf("got %+v", got)
	}
	d.options.Snapshots = false
	for script, warns := range map[string]bool{"a+2 b+1 | b-1": true, "a+2 b+1 a-1": false, "a* b+1 b-1": false} {
		if got := merge(t, d, script); strings.Contains(got.log, "public.all may lack rows of public.a: public.b has deleted") != warns {
			t.Errorf("%s: got %+v", script, got)
		}
	}
}

// Unless a table is stopped, the target has a row of one of the tables for each key, and no other.
func TestMergedTablesEqualModel(t *testing.T) {
	compared := 0
	for seed := range uint64(40) {
		r, script := rand.New(rand.NewPCG(seed, 0)), ""
		rows := map[string]bool{} // such as a1
		for range 24 {
			table, key, sign := string("abc"[r.Uint64N(2+seed%2)]), fmt.Sprint(r.IntN(3)), string("+-"[r.IntN(2)])
			script, rows[table+key] = script+" "+table+sign+key, sign == "+"
		}
		maps.DeleteFunc(rows, func(_ string, exists bool) bool { return !exists })
		got := merge(t, define(t, valid+mergingRoutes), script)
		for _, key := range []string{"0", "1", "2"} {
			from, own := got.targets["all"][key], got.targets["own"][key]
			if from != "" && !rows[from+key] || (own != "") != rows["a"+key] {
				t.Fatalf("%s: key %s is wrong in %+v", script, key, got)
			}
		}
		for row := range rows {
			if strings.Contains(got.stops, "rows of public."+row[:1]) {
				continue
			}
			compared++
			if got.targets["all"][row[1:]] == "" {
				t.Fatalf("%s: %s is missing in %+v", script, row, got)
			}
		}
	}
	if compared < 60 {
		t.Errorf("only %d rows were compared", compared)
	}
}
