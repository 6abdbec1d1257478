package postgres

import (
	"errors"
	"fmt"
	"regexp"
	"strings"

	"github.com/weirstream/weir/sql/types"
)

// This file has functions of the extensions ltree, intarray and hstore, and uuids.go those of uuid-ossp. Defines omits them, so a stored
// function may have one of their names.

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
	if v, ok := b.overload(name, uuidFunctions[name], args); ok {
		return v, true
	}
	return b.overload(name, ltreeFunctions[name], args)
}

// hstoreOperator binds -> or ? for a value of the type hstore.
func (b *binder) hstoreOperator(op string, store, key value) value {
	if !widens(key.kind, types.Varchar) {
		b.fail("the operator %s of hstore is supported only for one key", op)
	}
	t := text
	if op == "?" {
		t = types.Of(types.Boolean)
	}
	return b.of(b.call("hstore "+op, t, func(a []types.Value) (types.Value, error) {
		v, found, err := hstoreValue(a[0].(string), a[1].(string))
		if op == "?" {
			return found, err
		}
		return v, err
	}, store.x, b.known(key).x))
}

// hstorePair matches an entry as PostgreSQL prints it. The group of the value is missing for NULL.
var hstorePair = regexp.MustCompile(`(?s)^"((?:[^"\\]|\\.)*)"=>(?:NULL|"((?:[^"\\]|\\.)*)")(?:, |$)`)

var hstoreEscapes = strings.NewReplacer(`\"`, `"`, `\\`, `\`)

func hstoreValue(store, key string) (_ types.Value, found bool, _ error) {
	for rest := store; rest != ""; {
		switch m := hstorePair.FindStringSubmatchIndex(rest); {
		case m == nil:
			return nil, false, fmt.Errorf("cannot parse %.60q as an hstore", store)
		case hstoreEscapes.Replace(rest[m[2]:m[3]]) != key:
			rest = rest[m[1]:]
		case m[4] < 0:
			return nil, true, nil
		default:
			return hstoreEscapes.Replace(rest[m[4]:m[5]]), true, nil
		}
	}
	return nil, false, nil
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
