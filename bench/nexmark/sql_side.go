package nexmark

import (
	"errors"
	"strconv"
	"strings"
	"sync"

	"github.com/weirstream/weir/sql/ast"
	"github.com/weirstream/weir/sql/column"
	"github.com/weirstream/weir/sql/expr"
	"github.com/weirstream/weir/sql/parser"
	"github.com/weirstream/weir/sql/plan"
	"github.com/weirstream/weir/sql/types"
)

// This file has what the SQL queries need beside the events: the lookup table of q13, and the function of q14.

const sideKeys = 10_000

// sideTable is a lookup table in memory. The value of each key is its digits.
type sideTable struct{ rows map[int64]*column.Batch }

func sideRelation(r *plan.Relation) (*plan.Relation, error) {
	all, err := parser.Parse("CREATE TABLE side_input (`key` BIGINT, `value` STRING)")
	if err != nil {
		return nil, err
	}
	r.Table, r.Connector = all[0].Statement.(*ast.CreateTable), sideTable{}
	return r, nil
}

func (sideTable) Write(plan.Write) (*plan.Sink, error) {
	return nil, errors.New("side_input is read only")
}

func (t sideTable) Scan() (*plan.Scan, error) {
	return &plan.Scan{Lookup: func([]plan.Column, []int) (plan.Lookup, error) { return t, nil }}, nil
}

func (sideTable) Open() (plan.LookupConn, error) {
	rows := map[int64]*column.Batch{}
	for key := range int64(sideKeys) {
		rows[key] = &column.Batch{N: 1, Columns: []column.Column{{Ints: []int64{key}}, {Texts: []string{strconv.FormatInt(key, 10)}}}}
	}
	return sideTable{rows}, nil
}

func (t sideTable) Find(keys *column.Batch, found func(i int, rows *column.Batch)) error {
	for i, key := range keys.Columns[0].Ints[:keys.N] {
		found(i, t.rows[key]) // q13 asks only for keys that exist
	}
	return nil
}

func (sideTable) Close() error { return nil }

var registerCountChar = sync.OnceValue(func() error {
	text := types.Of(types.Varchar)
	count := func(args []*column.Column, rows []int32, out *column.Column) error {
		for _, r := range rows {
			out.Ints[r] = int64(strings.Count(args[0].Texts[r], args[1].Texts[r]))
		}
		return nil
	}
	return expr.Register(&expr.UserFunction{
		Name: "count_char", Params: []types.Field{{Name: "text", Type: text}, {Name: "character", Type: text}}, Result: types.Of(types.BigInt),
		New: func() func([]*column.Column, []int32, *column.Column) error { return count },
	})
})
