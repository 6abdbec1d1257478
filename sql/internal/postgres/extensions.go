package postgres

import (
	"errors"
	"strings"

	"github.com/weirstream/weir/sql/types"
)

// This file has functions of the extensions ltree and intarray. Defines omits them, so a stored function may have one of their names.

var ltreeFunctions = overloads{}

func defineLtree() {
	ltreeFunctions.define("nlevel text: int", func(a arguments) (types.Value, error) { return int64(len(labelsOf(a.text(0)))), nil })
	ltreeFunctions.define("subpath text int: text,subpath text int int: text", subpath)
}

func (b *binder) extension(name string, args []value) (_ value, ok bool) {
	switch {
	case name == "icount" && len(args) == 1:
		return b.array("cardinality", args)
	case name == "intset" && len(args) == 1 && widens(args[0].kind, types.Int):
		single := func(a []types.Value) (types.Value, error) { return []types.Value{a[0]}, nil }
		return b.of(b.call(name, arrayOf(types.Of(types.Int)), single, b.convert(args[0], types.Int).x)), true
	}
	return b.overload(name, ltreeFunctions[name], args)
}

func labelsOf(path string) []string {
	return strings.FieldsFunc(path, func(r rune) bool { return r == '.' })
}

// subpath counts a negative offset or length from the end of the path.
func subpath(a arguments) (types.Value, error) {
	labels := labelsOf(a.text(0))
	n := int64(len(labels))
	start, end := a.int(1), n
	if start < 0 {
		start += n
	}
	if len(a.values) > 2 {
		end = start + a.int(2)
		if a.int(2) < 0 {
			end = n + a.int(2)
		}
	}
	if start < 0 || start >= n || end < start {
		return nil, errors.New("invalid positions in subpath")
	}
	return strings.Join(labels[start:min(end, n)], "."), nil
}
