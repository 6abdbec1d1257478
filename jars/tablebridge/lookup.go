package tablebridge

import (
	"errors"
	"slices"

	"github.com/weirstream/weir/jars"
	"github.com/weirstream/weir/jobgraph"
	"github.com/weirstream/weir/operators"
	"github.com/weirstream/weir/sql/column"
	"github.com/weirstream/weir/sql/plan"
	"github.com/weirstream/weir/sql/types"
)

// lookupCapacity is the most keys in one request, and so Flink's default for the calls of an asynchronous function.
const lookupCapacity = 100

// lookup implements plan.RemoteLookup. Each subtask has a copy as its plan.LookupConn.
type lookup struct {
	bridge  *bridge
	port    *port
	keys    []int // in the order of the join's conditions
	session *jars.LookupSession
}

func (t table) lookup(columns []plan.Column, keys []int) (plan.Lookup, error) {
	p := t.port(columns, plan.Appends)
	if p.Keys = slices.Compact(slices.Sorted(slices.Values(keys))); len(p.Keys) < len(keys) {
		return nil, errors.New("a lookup with the connector of a jar takes one equation for each column: compare the other sides in WHERE")
	}
	return &lookup{bridge: t.bridge, port: p, keys: keys}, nil
}

func (l *lookup) Added(n *jobgraph.Node)            { l.bridge.ports[n] = l.port }
func (l *lookup) Capacity() int                     { return lookupCapacity }
func (l *lookup) Open() (plan.LookupConn, error)    { return new(*l), nil }
func (l *lookup) UseContext(ctx *operators.Context) { l.session = l.port.function.Open(ctx) }

func (l *lookup) Close() error {
	l.session.Close()
	return nil
}

func (l *lookup) Find(keys *column.Batch, found func(i int, rows *column.Batch)) error {
	forms, ordered := column.Forms(l.port.types), column.Batch{N: keys.N}
	var keyForms []types.Physical
	for _, k := range l.port.Keys {
		ordered.Columns, keyForms = append(ordered.Columns, keys.Columns[slices.Index(l.keys, k)]), append(keyForms, forms[k])
	}
	var request []byte
	for i := range keys.N {
		request = appendRecord(request, keyForms, &ordered, i, false)
	}
	results, err := l.session.Find(request)
	if err != nil {
		return err
	} else if len(results) != keys.N {
		return errDamaged
	}
	rows := column.Batch{Columns: make([]column.Column, len(forms))}
	for i, records := range results {
		if err := decode(&rows, forms, records); err != nil {
			return err
		}
		found(i, &rows)
	}
	return nil
}
