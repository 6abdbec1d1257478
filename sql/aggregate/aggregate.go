package aggregate

import (
	"fmt"
	"reflect"
	"slices"
	"strings"
	"unsafe"

	"github.com/weirstream/weir/codec"
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/operators"
	"github.com/weirstream/weir/sql/column"
	"github.com/weirstream/weir/sql/types"
)

// Call is an aggregate as a query has it.
type Call struct {
	// Name is upper case. COUNT without arguments is COUNT(*).
	Name string       `json:"Name"`
	Args []types.Type `json:"Args"`
	// Distinct counts equal arguments once.
	Distinct bool `json:"Distinct"`
	// IgnoreNulls is ARRAY_AGG(x IGNORE NULLS).
	IgnoreNulls bool `json:"IgnoreNulls"`
	// OnNull is "NULL" or "ABSENT" for JSON_OBJECTAGG and JSON_ARRAYAGG; empty for what they do by themselves.
	OnNull string `json:"OnNull"`
	// Nested says that the last argument is JSON already, and not a text: JSON_ARRAYAGG(JSON_OBJECT(…)).
	Nested bool `json:"Nested"`
	// Retract says that rows may be taken away. Without it MIN, MAX, FIRST_VALUE and LAST_VALUE keep one value only.
	Retract bool `json:"Retract"`
	// Over says that the call has an OVER: variances of whole numbers are made of whole numbers then, as in Flink.
	Over bool `json:"Over"`
	// Ordered says that the call has an ORDER BY. The last of Args is then its key: bytes that compare as the rows do.
	Ordered bool `json:"Ordered,omitempty"`
	// Exact says that a call which Rounds does so only for its result, which then depends only on the rows that have not been retracted.
	// It is not stored, because both variants read each other's accumulators.
	Exact bool `json:"-"`
	// Batch says that the call runs in batch mode. A stream computes each result again to retract it, so a formula cannot change there.
	Batch bool `json:"-"`
	// Remote is set for an aggregate that runs in a worker. Its Name is in lower case.
	Remote *Remote `json:"-"`
}

// Rounds reports whether the call adds up floating-point numbers.
func (c Call) Rounds() bool {
	switch c.Name {
	case "SUM", "$SUM0", "AVG":
		return len(c.Args) > 0 && c.Args[0].IsFloating()
	case "STDDEV", "STDDEV_POP", "STDDEV_SAMP", "VARIANCE", "VAR_POP", "VAR_SAMP":
		return true
	}
	return false
}

// NeedsExact reports whether rounding at each row could make the result wrong by more than its last digits.
func (c Call) NeedsExact() bool {
	switch {
	case !c.Rounds():
		return false
	case c.Over: // it adds the rows of its frame again instead, but it cannot do so for DISTINCT
		return c.Retract && c.Distinct
	}
	// The variance of integers is truncated, so the smallest error can lower it by 1. Batch mode corrects that in its formula.
	return c.Retract || !c.Batch && len(c.Args) > 0 && c.Args[0].IsWhole()
}

// Function is an aggregate with its types. accs[i] points to what holds the accumulator of rows[i], which begins at bytes behind it:
// so several functions may share one row of state. Several rows may have the same accumulator.
type Function struct {
	// Result is the type of the result.
	Result types.Type
	// Type is that of the accumulator.
	Type reflect.Type
	// Add adds rows, or takes away those whose op says so. args are the columns of the arguments; ops is nil when all are added.
	Add func(accs []unsafe.Pointer, at uintptr, args []*column.Column, rows []int32, ops []operators.Op)
	// Merge adds all of other, which lies at the same place behind its pointer, to acc.
	Merge func(acc, other unsafe.Pointer, at uintptr)
	// Value writes the result of accs[i] to row i of out, which has that many places.
	Value func(accs []unsafe.Pointer, at uintptr, out *column.Column)
	// Running is Add that also writes the result after rows[i] to row i of out. It is set if that saves calls of a worker.
	Running func(accs []unsafe.Pointer, at uintptr, args []*column.Column, rows []int32, ops []operators.Op, out *column.Column)
	// Scan is like Running, for the built-in aggregates with small results. It is nil for others.
	Scan func(s Steps, at uintptr)
	// Open is set if each operator needs a Function of its own, and makes it.
	Open func(ctx *operators.Context) *Function
	// Rehearse is set with Open, and makes two Functions. The first calls the worker. The second does not: it must repeat the calls
	// of the first with equal accumulators, and gets the same answers.
	Rehearse func(ctx *operators.Context) (first, second *Function)
	// NewExpirer is set if the accumulator has an entry for each value that a time to live can remove. Collects says that
	// it keeps values that none removes. Neither is known of a user's function.
	NewExpirer func() Expirer
	Collects   bool
	// NewCounts is set if the accumulator counts each value, and needs only some of those counts at a time.
	NewCounts func() Counts
	Counting  Counting
	// Unordered is set for a DISTINCT whose result does not depend on the order of its values, apart from rounding.
	Unordered bool
	// Pageable is set if the accumulator implements that interface, and converts a pointer to it.
	Pageable func(acc unsafe.Pointer) Pageable
	// Conflict is set if the accumulator can have rows that are an error together, of which one may be about to be retracted. It
	// describes that error, or returns "". Value then gives a provisional result, which the caller must not let become final.
	Conflict func(acc unsafe.Pointer) string
	// Bounded says that the accumulator is known not to grow with the number of rows.
	Bounded bool

	// Prefetch is set if the accumulator points to memory that each row needs, and prefetches that.
	Prefetch func(acc unsafe.Pointer)

	merging merging
	scan    func(s Steps, at uintptr) // becomes Scan for the aggregates in scanned
	// add and put are Add and Value for one row and one accumulator; n is 1 or, to take away, -1.
	add    func(acc unsafe.Pointer, args []*column.Column, r int, n int64)
	put    func(acc unsafe.Pointer, out *column.Column, i int)
	append func(buf []byte, acc unsafe.Pointer) ([]byte, error)
	read   func(buf []byte, acc unsafe.Pointer) ([]byte, error)
}

// Inexact reports whether the accumulator has floating-point sums, so that retracting a row does not undo adding it.
// Such an accumulator has no pointers.
func (f *Function) Inexact() bool {
	return f.Type == reflect.TypeFor[Sum[float64]]() || f.Type == reflect.TypeFor[Spread]()
}

// New is an accumulator of no rows that lies by itself.
func (f *Function) New() unsafe.Pointer { return reflect.New(f.Type).UnsafePointer() }

// Append writes an accumulator that lies by itself behind buf.
func (f *Function) Append(buf []byte, acc unsafe.Pointer) ([]byte, error) { return f.append(buf, acc) }

// Read fills an accumulator that lies by itself from the front of buf, and returns the rest.
func (f *Function) Read(buf []byte, acc unsafe.Pointer) ([]byte, error) { return f.read(buf, acc) }

// takesAway says whether row r is taken away.
func takesAway(ops []operators.Op, r int32) bool {
	return ops != nil && (ops[r] == operators.UpdateBefore || ops[r] == operators.Delete)
}

// sign is 1 for a row that is added, and -1 for one that is taken away.
func sign(ops []operators.Op, r int32) int64 {
	if takesAway(ops, r) {
		return -1
	}
	return 1
}

// parts are a function in terms of its accumulator A. add gets each row in which no argument is null, unless nulls is set; n is 1,
// or -1 to take away.
type parts[A any] struct {
	result types.Type
	nulls  bool
	add    func(a *A, args []*column.Column, r int, n int64)
	merge  func(a, other *A)
	value  func(a *A) types.Value                // nil for null
	put    func(a *A, out *column.Column, i int) // in place of value, for what needs no box
	codec  flow.Codec[A]                         // nil for the compiled one
}

// make is the function of parts.
func (p parts[A]) make() *Function {
	c, put := p.codec, p.put
	if c == nil {
		c = codec.MustFor[A]()
	}
	if put == nil {
		put = func(a *A, out *column.Column, i int) { out.Set(p.result, i, p.value(a)) }
	}
	return &Function{
		Result: p.result, Type: reflect.TypeFor[A](),
		Add: func(accs []unsafe.Pointer, at uintptr, args []*column.Column, rows []int32, ops []operators.Op) {
			for i, r := range rows {
				if p.nulls || !anyNull(args, int(r)) {
					p.add((*A)(unsafe.Add(accs[i], at)), args, int(r), sign(ops, r))
				}
			}
		},
		Merge: func(acc, other unsafe.Pointer, at uintptr) {
			p.merge((*A)(unsafe.Add(acc, at)), (*A)(unsafe.Add(other, at)))
		},
		Value: func(accs []unsafe.Pointer, at uintptr, out *column.Column) {
			for i, acc := range accs {
				put((*A)(unsafe.Add(acc, at)), out, i)
			}
		},
		scan: func(s Steps, at uintptr) {
			for i, r := range s.Rows {
				a := (*A)(unsafe.Add(s.Accs[i], at))
				if r != NoRow && (p.nulls || !anyNull(s.Args, int(r))) {
					p.add(a, s.Args, int(r), sign(s.Ops, r))
				}
				put(a, s.Out, s.First+i)
			}
		},
		add: func(acc unsafe.Pointer, args []*column.Column, r int, n int64) {
			if p.nulls || !anyNull(args, r) {
				p.add((*A)(acc), args, r, n)
			}
		},
		put:    func(acc unsafe.Pointer, out *column.Column, i int) { put((*A)(acc), out, i) },
		append: func(buf []byte, acc unsafe.Pointer) ([]byte, error) { return c.Append(buf, (*A)(acc)) },
		read:   func(buf []byte, acc unsafe.Pointer) ([]byte, error) { return c.Read(buf, (*A)(acc)) },
	}
}

func anyNull(args []*column.Column, r int) bool {
	for _, a := range args {
		if a.Null(r) {
			return true
		}
	}
	return false
}

// binder makes a function for a call whose number of arguments is right.
type binder struct {
	least, most int
	sig         string
	bind        func(c Call) (*Function, error)
}

var functions = map[string]binder{
	"COUNT":                 {0, -1, "COUNT(*), or COUNT(value)", bindCount},
	"APPROX_COUNT_DISTINCT": {1, 1, "APPROX_COUNT_DISTINCT(value)", bindCount},
	"SUM":                   {1, 1, "SUM(number)", bindSum},
	"$SUM0":                 {1, 1, "$SUM0(number)", bindSum},
	"AVG":                   {1, 1, "AVG(number)", bindAvg},
	"MIN":                   {1, 1, "MIN(value)", bindExtreme},
	"MAX":                   {1, 1, "MAX(value)", bindExtreme},
	"STDDEV":                {1, 1, "STDDEV(number)", bindSpread},
	"STDDEV_POP":            {1, 1, "STDDEV_POP(number)", bindSpread},
	"STDDEV_SAMP":           {1, 1, "STDDEV_SAMP(number)", bindSpread},
	"VARIANCE":              {1, 1, "VARIANCE(number)", bindSpread},
	"VAR_POP":               {1, 1, "VAR_POP(number)", bindSpread},
	"VAR_SAMP":              {1, 1, "VAR_SAMP(number)", bindSpread},
	"PERCENTILE":            {2, 3, "PERCENTILE(number, share[, frequency])", bindPercentile},
	"FIRST_VALUE":           {1, 1, "FIRST_VALUE(value)", bindEnd},
	"LAST_VALUE":            {1, 1, "LAST_VALUE(value)", bindEnd},
	"SINGLE_VALUE":          {1, 1, "SINGLE_VALUE(value)", bindSingle},
	"LISTAGG":               {1, 2, "LISTAGG(text[, separator])", bindListAgg},
	"ARRAY_AGG":             {1, 1, "ARRAY_AGG(value)", bindArrayAgg},
	"COLLECT":               {1, 1, "COLLECT(value)", bindCollect},
	"JSON_ARRAYAGG":         {1, 1, "JSON_ARRAYAGG(value)", bindJSONArray},
	"JSON_OBJECTAGG":        {2, 2, "JSON_OBJECTAGG(KEY key VALUE value)", bindJSONObject},
}

// Is says whether there is an aggregate of that name, in any case of letters.
func Is(name string) bool {
	name = strings.ToUpper(name)
	_, ok := functions[name]
	return ok && name[0] != '$' || owns[name] != nil
}

// BuiltIn reports whether an upper-case name is that of an aggregate which no user has registered.
func BuiltIn(name string) bool { return functions[name].bind != nil }

// Names are those of all aggregates, in order.
func Names() []string {
	var names []string
	for n := range functions {
		if n[0] != '$' {
			names = append(names, n)
		}
	}
	for n := range owns {
		names = append(names, n)
	}
	slices.Sort(names)
	return names
}

// Bind is the function of a call. The error says which arguments it takes.
func Bind(c Call) (*Function, error) {
	if c.Ordered {
		return bindOrdered(c)
	}
	if c.Remote != nil {
		return bindRemote(c)
	}
	b, ok := functions[c.Name]
	if o := owns[c.Name]; o != nil {
		b, ok = binder{least: len(o.params), most: len(o.params), bind: o.bind}, true
	}
	if !ok {
		return nil, fmt.Errorf("there is no aggregate %s", c.Name)
	}
	if len(c.Args) < b.least || b.most >= 0 && len(c.Args) > b.most {
		return nil, fmt.Errorf("%s has the wrong number of arguments: it is %s", c.Name, b.sig)
	}
	if c.Name == "APPROX_COUNT_DISTINCT" {
		c.Distinct = true
	}
	f, err := b.bind(c)
	if err == nil && owns[c.Name] == nil {
		f.describeGrowth(c)
		if slices.Contains(scanned, c.Name) {
			f.Scan = f.scan
		}
	}
	if err != nil || !c.Distinct || c.Name == "MIN" || c.Name == "MAX" {
		return f, err
	}
	d := distinct(c, f)
	d.describeDistinct(c, f)
	d.Unordered = c.Rounds() || slices.Contains([]string{"COUNT", "APPROX_COUNT_DISTINCT", "SUM", "$SUM0", "AVG", "PERCENTILE"}, c.Name)
	if f.Scan != nil {
		d.Scan = d.scan
	}
	if inner := d.Type.Field(1).Offset; f.Pageable != nil {
		d.Pageable = func(acc unsafe.Pointer) Pageable { return f.Pageable(unsafe.Add(acc, inner)) }
	}
	switch {
	case c.Retract:
		d.NewCounts = func() Counts { return &distinctCounts{keys: newArgumentKeys(c.Args, nil)} }
	case d.Type.Field(0).Type == reflect.TypeFor[Seen]():
		d.Counting, d.NewCounts = CountsOnce, func() Counts { return &seenCounts{} }
	default:
		d.Counting, d.NewCounts = CountsOnce, func() Counts { return &keySetCounts{keys: newArgumentKeys(c.Args, nil)} }
	}
	return d, nil
}

func (c Call) wrongType(want string) error {
	names := make([]string, len(c.Args))
	for i, t := range c.Args {
		names[i] = t.Nullable().String()
	}
	return fmt.Errorf("%s does not take (%s): it needs %s", c.Name, strings.Join(names, ", "), want)
}

// Filled says whether the result of a call is never null if there is a row: its argument is not, and one value is enough.
func Filled(c Call) bool {
	switch c.Name {
	case "SUM", "AVG", "MIN", "MAX", "FIRST_VALUE", "LAST_VALUE", "STDDEV_POP", "VAR_POP", "LISTAGG", "ARRAY_AGG":
		return c.Args[0].NotNull
	}
	return false
}
