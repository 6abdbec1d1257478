package jdbc_test

import (
	"slices"
	"strings"
	"testing"

	"github.com/weirstream/weir/connectors"
	"github.com/weirstream/weir/connectors/jdbc"
	"github.com/weirstream/weir/sql/types"
)

func TestWhere(t *testing.T) {
	c, db := postgres(t)
	exec1(t, db, `CREATE TABLE t AS SELECT n AS id, 'n' || n % 2 AS name, DATE '1970-01-01' + n AS since, n AS code FROM generate_series(1, 9) n`)
	c.Table = "t"
	text := types.Of(types.Varchar)
	s := jdbc.Scan{Config: c, Columns: columns[:1]}
	add := func(name string, of types.Type, op string, v types.Value) {
		if c, ok := jdbc.Compare(types.Field{Name: name, Type: of}, op, v); ok {
			s.Where = append(s.Where, c)
		}
	}
	add("id", types.Of(types.Int), ">", int64(1))
	add("name", text, "=", "n1")
	add("since", types.Of(types.Date), "<=", int64(7))
	// These are not for the database: it would refuse them, or has an order of its own.
	add("code", text, "=", "x")
	add("name", text, "=", "it's")
	add("name", text, "<", "a")
	if got := rowsOf(t, s); !slices.Equal(got, []string{"3", "5", "7"}) {
		t.Errorf("got %q", got)
	}

	r, err := jdbc.Source(s).Reader(connectors.ReaderContext{})
	if err != nil {
		t.Fatal(err)
	}
	defer r.Close()
	_, err = r.Open(connectors.Split{State: []byte(`{"Read":2,"Where":[{"Column":"id","Test":"> 4","Class":"whole"}]}`)})
	if err == nil || !strings.Contains(err.Error(), "id > 4") {
		t.Errorf("going on under other conditions: %v", err)
	}
}
