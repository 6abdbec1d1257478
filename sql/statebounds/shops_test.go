package statebounds

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"

	"github.com/weirstream/weir/connectors"
	"github.com/weirstream/weir/connectors/memory"
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/operators"
	"github.com/weirstream/weir/sql/ast"
	"github.com/weirstream/weir/sql/column"
	"github.com/weirstream/weir/sql/parser"
	"github.com/weirstream/weir/sql/plan"
	"github.com/weirstream/weir/sql/types"
)

// shopColumns are those of each table of a shopDatabase. The first is its primary key.
var shopColumns = map[string][]string{
	"orders": {"id", "shop", "customer", "cents"}, "shops": {"id", "region", "sold"}, "customers": {"id", "shop"},
	"refunds": {"id", "reason"}, "bands": {"id", "low", "high"},
}

const maxCents = 1_000_000_000

type rowChange struct {
	op  operators.Op
	row []int64
}

// shopDatabase is a plan.Catalog of tables that change.
type shopDatabase struct {
	rng           *rand.Rand
	orders, shops int64 // the next ids
	customers     int64
	rows          map[string]map[int64][]int64
	pending       map[string][]rowChange // what the sources emit in the next round
	in            *input                 // nil makes the tables bounded, with their current rows

	// These describe the materialized table "stored".
	resultTypes []types.Type
	resultKey   []int
}

// newShopDatabase has changes pending that insert all its rows, in random order.
func newShopDatabase(orders, shops int64) *shopDatabase {
	d := &shopDatabase{
		rng: rand.New(rand.NewPCG(1, 2)), orders: orders, shops: shops, customers: orders / 2,
		rows: map[string]map[int64][]int64{}, pending: map[string][]rowChange{},
	}
	for name := range shopColumns {
		d.rows[name] = map[int64][]int64{}
	}
	for _, id := range d.rng.Perm(int(orders)) {
		d.putOrder(int64(id))
	}
	for id := range shops {
		d.put("shops", id, id%2, 0)
	}
	for id := range d.customers {
		d.put("customers", id, id%shops)
	}
	for id := range int64(6) {
		d.put("refunds", 7*id, id%2)
		d.putBand(id)
	}
	return d
}

func (d *shopDatabase) put(table string, row ...int64) {
	op := operators.Insert
	if old := d.rows[table][row[0]]; old != nil {
		d.pending[table], op = append(d.pending[table], rowChange{operators.UpdateBefore, old}), operators.UpdateAfter
	}
	d.rows[table][row[0]], d.pending[table] = row, append(d.pending[table], rowChange{op, row})
}

func (d *shopDatabase) putOrder(id int64) {
	d.put("orders", id, id%d.shops, d.rng.Int64N(d.customers), d.rng.Int64N(maxCents))
}

// putBand writes a range of cents that has about two orders.
func (d *shopDatabase) putBand(id int64) {
	low := d.rng.Int64N(maxCents)
	d.put("bands", id, low, low+2*maxCents/d.orders)
}

// change inserts, updates and deletes an order among the last ones, and updates a row of each other table.
func (d *shopDatabase) change(last int64) {
	d.putOrder(d.orders)
	d.orders++
	d.putOrder(d.orders - 1 - d.rng.Int64N(last))
	if old := d.rows["orders"][d.orders-1-d.rng.Int64N(last)]; old != nil {
		d.pending["orders"] = append(d.pending["orders"], rowChange{operators.Delete, old})
		delete(d.rows["orders"], old[0])
	}
	d.put("shops", 0, 0, d.orders)
	d.put("customers", d.rng.Int64N(d.customers), d.rng.Int64N(d.shops))
	d.put("refunds", 7, d.orders)
	d.putBand(0)
}

func (d *shopDatabase) Relation(name ast.Name, _ []ast.Hint) (*plan.Relation, error) {
	text := "CREATE TABLE " + name.Last() + " ("
	if name.Last() == "stored" {
		for i, t := range d.resultTypes {
			text += fmt.Sprintf("c%d %v,", i, t.Nullable())
		}
	} else {
		text += strings.Join(shopColumns[name.Last()], " BIGINT, ") + " BIGINT, PRIMARY KEY (id) NOT ENFORCED"
	}
	all, err := parser.Parse(strings.TrimSuffix(text, ",") + ")")
	if err != nil {
		return nil, err
	}
	return &plan.Relation{Path: []string{name.Last()}, Table: all[0].Statement.(*ast.CreateTable), Connector: shopTable{d, name.Last()}}, nil
}

type shopTable struct {
	*shopDatabase
	name string
}

func (t shopTable) Write(plan.Write) (*plan.Sink, error) {
	return &plan.Sink{Changelog: plan.Retracts, Stored: true, StoredBy: t.resultKey, Readers: &[]string{"test"}}, nil
}

func (t shopTable) Scan() (*plan.Scan, error) {
	if t.in == nil {
		return &plan.Scan{Source: t.snapshot}, nil
	}
	return &plan.Scan{Changelog: plan.Retracts, Source: func(columns []plan.Column) (connectors.Source[column.Batch], error) {
		return source[column.Batch]{t.in, func(_, _ int64, emit func(*column.Batch, flow.Time)) {
			for _, b := range t.batches(columns, t.pending[t.name]) {
				emit(&b, flow.MinTime)
			}
		}}, nil
	}}, nil
}

func (t shopTable) snapshot(columns []plan.Column) (connectors.Source[column.Batch], error) {
	var inserts []rowChange
	for row := range maps.Values(t.rows[t.name]) {
		inserts = append(inserts, rowChange{operators.Insert, row})
	}
	return memory.Source(t.batches(columns, inserts), nil), nil
}

func (t shopTable) batches(columns []plan.Column, changes []rowChange) (all []column.Batch) {
	row := make([]types.Value, len(columns))
	for chunk := range slices.Chunk(changes, 1000) {
		b := column.Builder{Types: slices.Repeat([]types.Type{bigint}, len(columns))}
		for _, c := range chunk {
			for i, wanted := range columns {
				row[i] = c.row[slices.Index(shopColumns[t.name], wanted.Name)]
			}
			b.Row(c.op, row...)
		}
		all = append(all, b.Batch)
	}
	return all
}
