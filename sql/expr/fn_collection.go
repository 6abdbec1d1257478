package expr

import (
	"cmp"
	"encoding/binary"
	"slices"
	"strings"

	"github.com/weirstream/weir/sql/ast"
	"github.com/weirstream/weir/sql/types"
)

func init() {
	count := intFunc(func(r *row) int64 {
		n, _ := cutCount(r.text(0))
		return int64(n)
	})
	define("CARDINALITY(array) int", count)
	define("CARDINALITY(map) int", count)
	define("CARDINALITY(multiset) int", count)
	define("ELEMENT(array)", picking(onlyElement), returns(func(args []Expr) types.Type { return *args[0].Type().Elem }))
	define("ARRAY_DISTINCT(array) first", textFunc(func(r *row) string { return r.packArray(distinctElements(r.elements(0))) }))
	define("ARRAY_REVERSE(array) first", textFunc(reversedArray))
	define("ARRAY_SLICE(array, int[, int]) first", textFunc(slice))
	define("ARRAY_SORT(sortable[, bool, bool]) first", textFunc(sorted))
	define("ARRAY_MAX(sortable)", picking(func(r *row) string { return extreme(r, 1) }), returns(elementType))
	define("ARRAY_MIN(sortable)", picking(func(r *row) string { return extreme(r, -1) }), returns(elementType))
	define("ARRAY_JOIN(texts, text[, text]) text", textFunc(joinArray))
	define("MAP_KEYS(map)", textFunc(func(r *row) string { return halfOfMap(r, 0) }),
		returns(func(a []Expr) types.Type { return withNull(arrayOf(*a[0].Type().Key), allNotNull(a)) }))
	define("MAP_VALUES(map)", textFunc(func(r *row) string { return halfOfMap(r, 1) }),
		returns(func(a []Expr) types.Type { return withNull(arrayOf(*a[0].Type().Elem), allNotNull(a)) }))
	define("MAP_ENTRIES(map)", textFunc(entriesOfMap),
		returns(func(a []Expr) types.Type {
			t := a[0].Type()
			return withNull(arrayOf(types.Type{Kind: types.Row, Fields: []types.Field{{Name: "key", Type: *t.Key}, {Name: "value", Type: *t.Elem}}}), allNotNull(a))
		}))
	define("MAP_FROM_ARRAYS(array, array)", textFunc(mapFromArrays), returns(func(a []Expr) types.Type {
		return types.Type{Kind: types.Map, Key: a[0].Type().Elem, Elem: a[1].Type().Elem, NotNull: allNotNull(a)}
	}))
	define("STR_TO_MAP(text[, text, text])", prepared(strToMap), returns(func([]Expr) types.Type {
		text := types.Of(types.Varchar)
		return types.Type{Kind: types.Map, Key: &text, Elem: &text}
	}), takesPatterns(1, 2))
}

// picking is a function whose result is the element that find returns.
func picking(find func(r *row) string) prepared {
	return func(c *Call, _ *Env) any { return elementReader(&c.T, find) }
}

func onlyElement(r *row) string {
	n, elements := cutCount(r.text(0))
	switch {
	case n == 0:
		return nullElement
	case n > 1:
		r.call.fail("write array[1]", "the array has %d elements, but must have exactly one", n)
	}
	return elements
}

func concatArrays(r *row) string {
	count := 0
	for i := range r.args {
		n, _ := cutCount(r.text(i))
		count += n
	}
	r.checkElements(count)
	r.reserve(r.argumentBytes())
	b := r.counted(count)
	for i := range r.args {
		_, elements := cutCount(r.text(i))
		b = append(b, elements...)
	}
	return r.finish(b)
}

func joinArray(r *row) string {
	b, u, elem, separator := r.buffer(), types.NewUnpacker(r.text(0)), r.typeOf(0).Elem, ""
	count := u.Count()
	if int64(count)*r.argumentBytes() > maxBuffer {
		b = r.bufferFor(joinedBytes(r))
	}
	for range count {
		var text string
		switch {
		case !u.Null():
			text = u.Text(elem)
		case len(r.args) == 3:
			text = r.text(2)
		default:
			continue
		}
		b, separator = append(append(b, separator...), text...), r.text(1)
	}
	return r.finish(b)
}

// joinedBytes is the length of the result of joinArray, plus one separator.
func joinedBytes(r *row) (n int64) {
	u, elem := types.NewUnpacker(r.text(0)), r.typeOf(0).Elem
	for range u.Count() {
		if !u.Null() {
			n += int64(len(u.Text(elem)) + len(r.text(1)))
		} else if len(r.args) == 3 {
			n += int64(len(r.text(2)) + len(r.text(1)))
		}
	}
	return n
}

func reversedArray(r *row) string {
	count, rest := r.open(0)
	b := r.collection(count, len(rest))
	elements := b[len(b):cap(b)]
	for rest != "" {
		n := elementSize(r.types[0].Elem, rest)
		copy(elements[len(rest)-n:], rest[:n])
		rest = rest[n:]
	}
	return frozen(b[:cap(b)])
}

// elementType is that of an array's elements, and nullable: the array may be empty.
func elementType(args []Expr) types.Type { return args[0].Type().Elem.Nullable() }

// slice counts from 1, and from the end below 0. Both ends are in it.
func slice(r *row) string {
	count, rest := r.open(0)
	n := int64(count)
	from, to := r.int(1), n
	if len(r.args) == 3 {
		to = r.int(2)
	}
	if n == 0 {
		return r.packArray(nil)
	}
	if from < 0 {
		from += n + 1
	}
	if to < 0 {
		to += n + 1
	}
	from, to = max(from, 1), min(to, n)
	if to == 0 {
		to = 1
	}
	if to < from {
		return r.packArray(nil)
	}
	count, rest = int(to-from+1), skipElements(r.types[0].Elem, rest, int(from-1))
	size := len(rest) - len(skipElements(r.types[0].Elem, rest, count))
	return frozen(append(r.collection(count, size), rest[:size]...))
}

// sorted has nulls first when ascending and last when descending, unless argument 2 says otherwise.
func sorted(r *row) string {
	list, t := r.elements(0), r.types[0].Elem
	up := len(r.args) < 2 || r.bool(1)
	nullsFirst := up
	if len(r.args) == 3 {
		nullsFirst = r.bool(2)
	}
	slices.SortStableFunc(list, func(a, b string) int {
		switch {
		case a == nullElement && b == nullElement:
			return 0
		case a == nullElement || b == nullElement:
			if (a == nullElement) == nullsFirst {
				return -1
			}
			return 1
		case up:
			return compareElements(t, a, b)
		}
		return compareElements(t, b, a)
	})
	return r.packArray(list)
}

func extreme(r *row, sign int) string {
	best := nullElement
	for _, e := range r.elements(0) {
		if e != nullElement && (best == nullElement || compareElements(r.types[0].Elem, e, best)*sign > 0) {
			best = e
		}
	}
	return best
}

// strToMap splits by patterns, as in Flink: a|b is either of the two.
func strToMap(*Call, *Env) any {
	var pairs, keys patterns
	var entries []textEntry
	return textFunc(func(r *row) string {
		between, inside := ",", "="
		if len(r.args) == 3 {
			between, inside = r.text(1), r.text(2)
		}
		p, k := pairs.of(r.call, between), keys.of(r.call, inside)
		if p == nil || k == nil {
			r.call.fail("", "'%s' and '%s' must be patterns: %v", shorten(between), shorten(inside), cmp.Or(pairs.err, keys.err))
		}
		if r.text(0) == "" {
			return r.packArray(nil)
		}
		if len(r.text(0)) > r.uncountedBytes()/2 && p.re.Literal() != "" { // find bounds the matches of other patterns
			r.checkElements(2 * strings.Count(r.text(0), p.re.Literal()))
		}
		r.parts, entries = p.split(r.parts[:0], r.text(0), -1), entries[:0]
		parts := r.parts
		for len(parts) > 0 && parts[len(parts)-1] == "" {
			parts = parts[:len(parts)-1]
		}
		for _, part := range parts {
			var room [2]string
			e := textEntry{key: part}
			if kv := k.split(room[:0], part, 1); len(kv) == 2 {
				e = textEntry{kv[0], kv[1], true}
			}
			if i := slices.IndexFunc(entries, func(old textEntry) bool { return old.key == e.key }); i >= 0 {
				entries[i] = e
			} else {
				entries = append(entries, e)
			}
		}
		b := r.counted(len(entries))
		for _, e := range entries {
			b = appendNullableText(appendText(b, e.key), e.value, e.hasValue)
		}
		return r.finish(b)
	})
}

type textEntry struct {
	key, value string
	hasValue   bool
}

func (b *binder) array(e *ast.ArrayExpr) (Expr, error) {
	args, err := b.all(e.Items)
	if err != nil {
		return nil, err
	}
	if len(args) == 0 {
		return nil, wrong(e, "an ARRAY needs an element", "write CAST(NULL AS ARRAY<INT>), or one with an element")
	}
	args, t, err := commonOf(e, "ARRAY", args)
	if err != nil {
		return nil, err
	}
	return &Call{Name: "ARRAY", Args: args, T: withNull(arrayOf(t), true), compile: listKernel}, nil
}

// listKernel makes an ARRAY or a ROW of the arguments.
func listKernel(c *Call, kernels []Kernel, _ *Env) Kernel {
	return rowByRow(c, kernels, textFunc(func(r *row) string {
		b := r.direct()
		if c.T.Kind == types.Array {
			b = binary.AppendUvarint(b, uint64(len(r.args)))
		}
		for i := range r.args {
			b = r.appendArgument(b, i)
		}
		return r.finish(b)
	}), false)
}

func (b *binder) mapOf(e *ast.MapExpr) (Expr, error) {
	args, err := b.all(e.Items)
	if err != nil {
		return nil, err
	}
	if len(args) == 0 || len(args)%2 != 0 {
		return nil, wrong(e, "a MAP needs alternating keys and values", "write MAP['a', 1, 'b', 2]")
	}
	var keys, values []Expr
	for i := 0; i < len(args); i += 2 {
		keys, values = append(keys, args[i]), append(values, args[i+1])
	}
	keys, kt, err := commonOf(e, "the keys of MAP", keys)
	if err != nil {
		return nil, err
	}
	values, vt, err := commonOf(e, "the values of MAP", values)
	if err != nil {
		return nil, err
	}
	t := types.Type{Kind: types.Map, Key: &kt, Elem: &vt, NotNull: true}
	return &Call{Name: "MAP", Args: append(keys, values...), T: t, compile: func(c *Call, kernels []Kernel, _ *Env) Kernel {
		n := len(keys)
		distinct := areDistinctTexts(c.Args[:n])
		return rowByRow(c, kernels, textFunc(func(r *row) string {
			b := r.counted(n)
			for i := range n {
				b = r.appendArgument(r.appendArgument(b, i), n+i)
			}
			if distinct {
				return r.finish(b)
			}
			u := types.NewUnpacker(r.finish(b))
			r.parts = r.parts[:0]
			for range u.Count() {
				r.parts = append(r.parts, u.Element(&kt), u.Element(&vt))
			}
			return r.packMap(&kt, r.parts)
		}), false)
	}}, nil
}

// areDistinctTexts reports whether all keys are constant strings, and no two are equal.
func areDistinctTexts(keys []Expr) bool {
	seen := map[string]bool{}
	for _, key := range keys {
		if s, ok := constantText(key); ok {
			seen[s] = true
		}
	}
	return len(seen) == len(keys)
}

func (b *binder) row(e *ast.RowExpr) (Expr, error) {
	args, err := b.all(e.Items)
	if err != nil {
		return nil, err
	}
	return rowOf(args), nil
}

func bindRow(_ *binder, _ *ast.Call, args []Expr) (Expr, error) { return rowOf(args), nil }

// rowOf is a ROW whose fields are named by their places.
func rowOf(args []Expr) Expr {
	t := types.Type{Kind: types.Row, NotNull: true}
	for i, a := range args {
		t.Fields = append(t.Fields, types.Field{Name: "EXPR$" + types.Text(types.Of(types.Int), int64(i), nil), Type: a.Type()})
	}
	return &Call{Name: "ROW", Args: args, T: t, compile: listKernel}
}

// index is an element of an array, counted from 1, or the value of a key.
func (b *binder) index(e *ast.Index) (Expr, error) {
	both, err := b.all([]ast.Expr{e.X, e.Index})
	if err != nil {
		return nil, err
	}
	x, i := both[0], both[1]
	t := x.Type()
	switch t.Kind {
	case types.Array:
		if !i.Type().IsWhole() && i.Type().Kind != types.Null {
			return nil, wrong(e.Index, "an array index must be an integer, not "+kindOf(i.Type()), "")
		}
		if l, ok := i.(*Literal); ok && l.Value != nil && l.Value.(int64) < 1 {
			return nil, wrong(e.Index, "array indexes start at 1", "")
		}
		i = cast(i, types.Of(types.Int))
	case types.Map:
		common, ok := types.Common(*t.Key, i.Type())
		if !ok {
			return nil, wrong(e.Index, "the keys are "+kindOf(*t.Key)+", and not "+kindOf(i.Type()), castHint(i, kindOf(*t.Key)))
		}
		if common.Kind != types.Null {
			i = cast(i, *t.Key)
		}
	case types.Row:
		if name, ok := constantText(i); ok {
			return field(e, x, name)
		}
		n, ok := i.(*Literal)
		if !ok || n.Value == nil || !n.T.IsWhole() || n.Value.(int64) < 1 || n.Value.(int64) > int64(len(t.Fields)) {
			return nil, wrong(e.Index, "there is no such field", "write .name")
		}
		return field(e, x, t.Fields[n.Value.(int64)-1].Name)
	default:
		return nil, wrong(e, kindOf(t)+" has no elements", "[…] is for ARRAY and MAP")
	}
	result := *t.Elem
	result.NotNull = result.NotNull && t.NotNull && t.Kind == types.Map
	return &Call{Name: "ITEM", Args: []Expr{x, i}, T: result, compile: func(c *Call, kernels []Kernel, _ *Env) Kernel {
		if t.Kind == types.Map {
			return rowByRow(c, kernels, elementReader(t.Elem, func(r *row) string { return valueOfKey(r, &t) }), true)
		}
		return rowByRow(c, kernels, elementReader(t.Elem, func(r *row) string { return elementAt(r, t.Elem) }), true)
	}}, nil
}

func elementAt(r *row, elem *types.Type) string {
	count, elements := cutCount(r.text(0))
	i := r.int(1)
	if i < 1 || i > int64(count) {
		return nullElement
	}
	return skipElements(elem, elements, int(i-1))
}

// bindElement are functions of an array and an element.
func bindElement(_ *binder, e *ast.Call, args []Expr) (Expr, error) {
	name := strings.ToUpper(e.Name.Last())
	if err := need(e, args, 2, 2, name+"(array, element)"); err != nil {
		return nil, err
	}
	list, x := args[0], args[1]
	t := list.Type()
	if t.Kind != types.Array {
		return nil, wrong(e, name+" needs an ARRAY, not "+kindOf(t), "it is "+name+"(array, element)")
	}
	elem, ok := types.Common(*t.Elem, x.Type())
	if !ok {
		return nil, wrong(e, "the elements are "+kindOf(*t.Elem)+", and not "+kindOf(x.Type()), castHint(x, kindOf(*t.Elem)))
	}
	notNull := allNotNull(args)
	grows := name == "ARRAY_APPEND" || name == "ARRAY_PREPEND"
	if !grows {
		elem.NotNull = t.Elem.NotNull
	}
	wide := withNull(arrayOf(elem), t.NotNull)
	args = []Expr{cast(list, wide), cast(x, elem)}
	d := &Call{Name: name, Args: args, T: withNull(wide, notNull)}
	switch name {
	case "ARRAY_REMOVE":
		d.T.NotNull = t.NotNull
	case "ARRAY_CONTAINS":
		d.T = types.Type{Kind: types.Boolean, NotNull: t.NotNull}
	case "ARRAY_POSITION":
		d.T = types.Type{Kind: types.Int, NotNull: notNull}
	}
	d.compile = func(c *Call, kernels []Kernel, _ *Env) Kernel {
		return rowByRow(c, kernels, withElement(name, &elem), name == "ARRAY_POSITION")
	}
	return d, nil
}

// withElement is a function of bindElement. Its result is NULL if the array is.
func withElement(name string, elem *types.Type) any {
	if name == "ARRAY_CONTAINS" || name == "ARRAY_POSITION" {
		contains := name == "ARRAY_CONTAINS"
		return intFunc(func(r *row) int64 {
			if r.null = r.isNull(0); r.null {
				return 0
			}
			position := positionOf(r, elem)
			if contains {
				return bit(position > 0)
			}
			return position
		})
	}
	removes, appends := name == "ARRAY_REMOVE", name == "ARRAY_APPEND"
	return textFunc(func(r *row) string {
		if r.null = r.isNull(0); r.null {
			return ""
		}
		if removes {
			x := r.element(1)
			return r.packArray(slices.DeleteFunc(r.elements(0), func(e string) bool { return equalElements(elem, e, x) }))
		}
		count, rest := cutCount(r.text(0))
		if appends {
			return r.finish(r.appendArgument(append(r.counted(count+1), rest...), 1))
		}
		return r.finish(append(r.appendArgument(r.counted(count+1), 1), rest...))
	})
}

// positionOf returns the first position of argument 1 in argument 0, counted from 1, or 0.
func positionOf(r *row, elem *types.Type) int64 {
	wanted := r.element(1)
	count, rest := r.open(0)
	for i := range count {
		n := elementSize(elem, rest)
		if equalElements(elem, rest[:n], wanted) {
			return int64(i + 1)
		}
		rest = rest[n:]
	}
	return 0
}

// bindArrays are functions of several arrays, or maps, of one type.
func bindArrays(_ *binder, e *ast.Call, args []Expr) (Expr, error) {
	name := strings.ToUpper(e.Name.Last())
	least, most, kind := 2, 2, types.Array
	switch name {
	case "ARRAY_CONCAT":
		least, most = 1, -1
	case "MAP_UNION":
		least, most, kind = 1, -1, types.Map
	}
	if err := need(e, args, least, most, name+"("+strings.ToLower(kind.String())+", …)"); err != nil {
		return nil, err
	}
	for i, a := range args {
		if k := a.Type().Kind; k != kind && k != types.Null {
			return nil, wrong(e.Args[i], name+" needs "+kind.String()+", not "+kindOf(a.Type()), "")
		}
	}
	args, t, err := commonOf(e, name, args)
	if err != nil {
		return nil, err
	}
	t.NotNull = allNotNull(args)
	return &Call{Name: name, Args: args, T: t, compile: func(c *Call, kernels []Kernel, _ *Env) Kernel {
		return rowByRow(c, kernels, combine(name, t.Key), true)
	}}, nil
}

// combine is a function of bindArrays. NULL is an element like any other.
func combine(name string, key *types.Type) textFunc {
	switch name {
	case "MAP_UNION":
		return func(r *row) string { return r.packMap(key, r.allElements()) }
	case "ARRAY_CONCAT":
		return concatArrays
	case "ARRAY_UNION":
		return func(r *row) string { return r.packArray(distinctElements(r.allElements())) }
	}
	var second []string
	return func(r *row) string {
		second = r.appendElements(second[:0], 1)
		slices.Sort(second)
		return r.packArray(distinctElements(slices.DeleteFunc(r.elements(0), func(e string) bool {
			_, found := slices.BinarySearch(second, e)
			return found == (name == "ARRAY_EXCEPT")
		})))
	}
}

// bindElt is the argument at a place; all but the place are of one type.
func bindElt(_ *binder, e *ast.Call, args []Expr) (Expr, error) {
	if err := need(e, args, 2, -1, "ELT(index, value, …)"); err != nil {
		return nil, err
	}
	i := args[0]
	if !i.Type().IsWhole() && i.Type().Kind != types.Null {
		return nil, wrong(e.Args[0], "ELT needs an integer first, not "+kindOf(i.Type()), "")
	}
	if l, ok := i.(*Literal); ok && l.Value != nil && l.Value.(int64) < 0 {
		return nil, wrong(e.Args[0], "the index must be 0 or more", "the first value has index 1")
	}
	values, t, err := commonOf(e, "ELT", args[1:])
	if err != nil {
		return nil, err
	}
	if !t.IsText() && !t.IsBytes() {
		return nil, wrong(e, "ELT needs strings, not "+kindOf(t), "")
	}
	t.NotNull = false
	return &Call{Name: "ELT", Args: append([]Expr{cast(i, types.Of(types.BigInt))}, values...), T: t, compile: func(c *Call, kernels []Kernel, _ *Env) Kernel {
		return rowByRow(c, kernels, textFunc(func(r *row) string {
			if r.isNull(0) || r.int(0) < 1 || r.int(0) >= int64(len(r.args)) || r.isNull(int(r.int(0))) {
				r.setNull()
				return ""
			}
			return r.text(int(r.int(0)))
		}), false)
	}}, nil
}
