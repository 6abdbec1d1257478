package pipeline

import (
	"fmt"
	"strings"
	"testing"

	"github.com/weirstream/weir/connectors/database"
	"github.com/weirstream/weir/connectors/internal/replica"
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/operators"
	"github.com/weirstream/weir/operators/operatortest"
)

// schemaOf makes a table of columns such as "id integer". The column id is the key.
func schemaOf(id uint64, name string, columns ...string) *database.TableSchema {
	s := &database.TableSchema{TableName: database.TableName{Schema: "public", Name: name}, ID: id}
	for i, c := range columns {
		name, kind, _ := strings.Cut(c, " ")
		s.Columns = append(s.Columns, database.ColumnSchema{ID: i + 1, Name: name, Type: kind, NotNull: name == "id"})
		if name == "id" {
			s.Key = []int{i}
		}
	}
	return s
}

// rowEvent makes an event of a row such as "1,null".
func rowEvent(kind database.EventKind, s *database.TableSchema, row string) database.Event {
	e := database.Event{Kind: kind, Table: s}
	for v := range strings.SplitSeq(row, ",") {
		e.Values = append(e.Values, map[bool]*string{true: &v}[v != "null"])
	}
	return e
}

func TestConverterStopsOneTable(t *testing.T) {
	const rest = "sink: {type: values}\ntransform: [{source-table: public.b, projection: 'id, price'}]\n"
	a, b := schemaOf(1, "a", "id integer", "price numeric(4,1)"), schemaOf(2, "b", "id integer", "price integer")
	renamed, wider := schemaOf(2, "b", "id integer", "cost integer"), schemaOf(1, "a", "id integer", "price numeric(4,1)", "note text")
	insert := func(s *database.TableSchema, row string) database.Event {
		return rowEvent(database.EventInsert, s, row)
	}
	event := func(kind database.EventKind, s *database.TableSchema) database.Event {
		return database.Event{Kind: kind, Table: s}
	}
	var saved []*operatortest.Snapshot
	attempt := func(file string, events ...database.Event) (emitted string) {
		d := define(t, onlySource+file)
		h := operatortest.Open(t, operatortest.Setup{New: func() operators.Operator { return &converter{definition: d} }, Restore: saved})
		if err := h.Fails(func() {
			for _, e := range events {
				operatortest.Push(h, 0, e, flow.MinTime)
			}
			saved = []*operatortest.Snapshot{h.Snapshot()}
		}); err != nil {
			return "fails: " + err.Error()
		}
		names := map[replica.Kind]string{replica.Rows: "rows", replica.Schema: "schema", replica.Reload: "reload", replica.Drop: "drop"}
		for _, sent := range operatortest.Take[replica.Batch](h, 0) {
			emitted += fmt.Sprintf("%s %d/%d; ", names[sent.Kind], sent.Table.ID, len(sent.Table.Columns))
		}
		return emitted
	}
	for _, step := range []struct {
		name, file string
		events     []database.Event
		want       string
	}{
		{"a snapshot fails", "  scan.startup.mode: snapshot\n" + rest, []database.Event{insert(a, "1,NaN")}, "fails: "},
		{"a value stops a", rest, []database.Event{
			event(database.EventSchema, a), insert(a, "1,NaN"), insert(a, "2,2"), event(database.EventSchema, b), insert(b, "1,1"),
			event(database.EventSnapshotEnd, a),
		}, "schema 1/2; schema 2/2; rows 2/2; "},
		{"a stays stopped, and a schema stops b", rest, []database.Event{
			event(database.EventSchema, wider), insert(wider, "3,3,x"), event(database.EventSchema, renamed), insert(renamed, "2,2"),
		}, ""},
		{"a resumes, and b stops again", rest, []database.Event{
			event(database.EventReload, wider), insert(wider, "3,3,x"), event(database.EventReload, renamed), insert(renamed, "2,2"),
		}, "reload 1/3; rows 1/3; "},
		{"b is dropped", rest, []database.Event{insert(wider, "4,4,x"), event(database.EventDrop, renamed)}, "rows 1/3; drop 2/0; "},
	} {
		if got := attempt(step.file, step.events...); got != step.want && !(step.want == "fails: " && strings.HasPrefix(got, step.want)) {
			t.Fatalf("%s:\ngot  %q\nwant %q", step.name, got, step.want)
		}
	}
}
