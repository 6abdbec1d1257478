package aggregate

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/sql/column"
	"github.com/weirstream/weir/sql/types"
)

// Own is an aggregate in Go. Arguments are turned into what Params are; a row with a null in one that is NotNull does not count.
type Own[A any] struct {
	Params []types.Field
	Result types.Type
	// Add takes row i in, and Retract takes it out again. Retract is nil for an aggregate of rows that stay.
	Add, Retract func(a *A, args []*column.Column, i int)
	Put          func(a *A, out *column.Column, i int)
	Codec        flow.Codec[A]
}

// own is what Register was given.
type own struct {
	params []types.Field
	bind   func(c Call) (*Function, error)
}

var owns = map[string]*own{}

// Register makes an aggregate known to all queries. It is called before any is planned.
func Register[A any](name string, o Own[A]) error {
	upper := strings.ToUpper(name)
	if Is(upper) {
		return fmt.Errorf("aggregate %s already exists: choose another name", upper)
	}
	owns[upper] = &own{o.Params, func(c Call) (*Function, error) {
		if c.Retract && o.Retract == nil {
			return nil, fmt.Errorf("%s cannot retract rows, but its input has retractions: give its Aggregate a Retract", name)
		}
		return parts[A]{
			result: o.Result, nulls: true, codec: o.Codec, put: o.Put,
			add: func(a *A, args []*column.Column, r int, n int64) {
				for i, p := range o.Params {
					if p.Type.NotNull && args[i].Null(r) {
						return
					}
				}
				for ; n > 0; n-- {
					o.Add(a, args, r)
				}
				for ; n < 0; n++ {
					o.Retract(a, args, r)
				}
			},
			merge: func(*A, *A) { panic("sql/aggregate: parts of an aggregate in Go are never merged") },
		}.make(), nil
	}}
	return nil
}

// Params are what the arguments of an aggregate in Go are turned into. ok is false for others.
func Params(name string) (params []types.Field, ok bool) {
	o := owns[strings.ToUpper(name)]
	if o == nil {
		return nil, false
	}
	return o.params, true
}

// UserNames are those of the aggregates in Go, in order.
func UserNames() []string { return slices.Sorted(maps.Keys(owns)) }
