package postgres

import (
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/weirstream/weir/sql/expr"
	"github.com/weirstream/weir/sql/types"
)

// This file has jsonb_set and the operator #-, which change a document at a path.

// editJSON binds them. It reports false for any other function.
func (b *binder) editJSON(name string, args []value) (_ value, ok bool) {
	if len(args) < 2 || !args[0].mayBe(jsonbKind) || !isTexts(args[1]) {
		return value{}, false
	}
	switch {
	case name == "#-":
		return b.onDocument(name, storage(jsonbKind), b.convert(args[0], jsonbKind), func(d *document, a []types.Value) (types.Value, error) {
			return d.edited(a[0].([]types.Value), nil, false)
		}, args[1].x), true
	case name != "jsonb_set" || len(args) < 3 || len(args) > 4 || !args[2].mayBe(jsonbKind):
		return value{}, false
	}
	var creates expr.Expr = &expr.Literal{Value: true, T: types.Of(types.Boolean).Required()}
	if len(args) == 4 {
		creates = b.condition(args[3])
	}
	return b.onDocument(name, storage(jsonbKind), b.convert(args[0], jsonbKind), func(d *document, a []types.Value) (types.Value, error) {
		with, err := readDocument(a[1].(string), jsonbKind)
		if err != nil {
			return nil, err
		}
		return d.edited(a[0].([]types.Value), with, a[2].(bool))
	}, args[1].x, b.convert(args[2], jsonbKind).x, creates), true
}

// edited returns the text of d after edit.
func (d *document) edited(path []types.Value, with *document, creates bool) (types.Value, error) {
	if d.shape < arrayShape {
		return nil, errors.New("cannot set or delete a path in a scalar")
	}
	if len(path) > 0 && (len(d.items) > 0 || creates) {
		if err := d.edit(path, with, creates); err != nil {
			return nil, err
		}
	}
	return d.value(false), nil
}

// edit replaces the value at a path, or removes it if with is nil. creates says that the last step may add a key or an element.
func (d *document) edit(path []types.Value, with *document, creates bool) error {
	step, ok := path[0].(string)
	if !ok {
		return errors.New("a path element is null")
	} else if d.shape < arrayShape {
		return nil
	}
	i := slices.IndexFunc(d.items, func(item *document) bool { return item.name == step })
	if d.shape == arrayShape {
		n, err := strconv.ParseInt(strings.TrimLeft(step, blanks), 10, 32)
		if err != nil {
			return fmt.Errorf("the path element %.60q is not an integer", step)
		}
		i, step = int(n), ""
		if i < 0 {
			i += len(d.items)
		}
	}
	switch exists := i >= 0 && i < len(d.items); {
	case exists && len(path) > 1:
		return d.items[i].edit(path[1:], with, creates)
	case exists && with == nil:
		d.items = slices.Delete(d.items, i, i+1)
	case exists:
		with.name, d.items[i] = step, with
	case creates && len(path) == 1:
		with.name, d.items = step, slices.Insert(d.items, min(max(i, 0), len(d.items)), with)
		if d.shape == objectShape {
			d.sortMembers()
		}
	}
	return nil
}
