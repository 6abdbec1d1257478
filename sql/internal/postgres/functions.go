package postgres

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/weirstream/weir/sql/expr"
	"github.com/weirstream/weir/sql/types"
)

// signature is one overload of a function. Of several, the first whose parameters the arguments widen to is taken.
type signature struct {
	params []types.Kind
	result types.Kind
	f      func(a arguments) (types.Value, error)
}

// arguments are the values of a call, none of them null. Numerics are spelled.
type arguments struct {
	values []types.Value
	kinds  []types.Kind
	zone   *time.Location
	// kept is for what a function derives from an argument that seldom changes, such as a pattern.
	kept *kept
}

type kept struct {
	key   string
	value any
}

// keep returns what derive makes of key, and remembers it for the next row.
func keep[T any](a arguments, key string, derive func(string) (T, error)) (T, error) {
	if v, ok := a.kept.value.(T); ok && a.kept.key == key {
		return v, nil
	}
	v, err := derive(key)
	if err == nil {
		*a.kept = kept{key, v}
	}
	return v, err
}

func (a arguments) text(i int) string       { return a.values[i].(string) }
func (a arguments) int(i int) int64         { return a.values[i].(int64) }
func (a arguments) float(i int) float64     { return a.values[i].(float64) }
func (a arguments) interval(i int) interval { return intervalOf(a.values[i]) }
func (a arguments) wall(i int) time.Time    { return wallOf(a.values[i], a.kinds[i], a.zone) }

// textOr is the argument i, or instead if it was left out.
func (a arguments) textOr(i int, instead string) string {
	if i < len(a.values) {
		return a.text(i)
	}
	return instead
}

type overloads map[string][]signature

// functions are the scalar functions that have signatures. timeOperators are the operators on dates, timestamps and intervals.
var functions, timeOperators = overloads{}, overloads{}

func init() {
	defineTexts()
	definePatterns()
	defineRegexps()
	defineLtree()
	defineUUIDs()
	defineTimes()
	defineTimeOperators()
	definePeriods()
	defineFormatting()
	defineBytes()
}

var signatureKinds = map[string]types.Kind{
	"bool": types.Boolean, "int": types.Int, "float": types.Double, "numeric": types.Decimal, "text": types.Varchar, "date": types.Date,
	"timestamp": types.Timestamp, "timestamptz": types.TimestampLtz, "interval": intervalKind, "text[]": types.Array,
	"time": types.Time, "bytea": types.Varbinary, "bigint": types.BigInt,
}

// define adds overloads such as "lpad text int text: text". Several are separated by commas.
func (o overloads) define(signatures string, f func(a arguments) (types.Value, error)) {
	for one := range strings.SplitSeq(signatures, ",") {
		head, result, _ := strings.Cut(one, ": ")
		words := strings.Fields(head)
		s := signature{result: signatureKinds[result], f: f}
		for _, w := range words[1:] {
			s.params = append(s.params, signatureKinds[w])
		}
		o[words[0]] = append(o[words[0]], s)
	}
}

// unlisted are the functions that have no signatures, apart from those of JSON. jsonFunctions are those, without json_ or jsonb_.
var (
	unlisted = strings.Fields(`abs sign mod round trunc floor ceil ceiling sqrt exp ln log log10 power pow concat concat_ws coalesce greatest
		least nullif now transaction_timestamp statement_timestamp cardinality array_length array_upper array_to_string string_to_array
		unnest generate_series grouping position trim count min max sum avg bool_and bool_or every stddev stddev_samp stddev_pop variance
		var_samp var_pop percentile_cont percentile_disc mode array_agg string_agg row_number rank dense_rank percent_rank cume_dist ntile
		first_value last_value lag lead to_json to_jsonb array_to_json row_to_json array array_remove current_setting width_bucket
		trim_scale regexp_split_to_table generate_subscripts to_tsvector random format array_append array_prepend array_cat array_position
		array_lower num_nulls num_nonnulls div overlaps regexp_matches string_to_table nth_value bit_and bit_or bit_xor isempty lower_inf
		upper_inf`)
	jsonFunctions = strings.Fields(`agg object_agg build_object build_array extract_path extract_path_text typeof array_length strip_nulls
		array_elements array_elements_text object_keys each each_text set exists`)
)

// castFunctions are the casts that may be written as a call of the type's name.
var castFunctions = map[string]types.Kind{
	"date": types.Date, "int2": types.SmallInt, "int4": types.Int, "int8": types.BigInt, "float4": types.Float, "float8": types.Double,
	"numeric": types.Decimal,
}

// Defines reports whether the dialect has a function of this name.
func Defines(name string) bool {
	_, rest := jsonFamily(name)
	_, casts := castFunctions[name]
	return functions[name] != nil || casts || IsRange(name) || slices.Contains(unlisted, name) || slices.Contains(jsonFunctions, rest)
}

func (b *binder) noFunction(name string, args []value) {
	kinds := make([]string, len(args))
	for i, a := range args {
		kinds[i] = nameOf(a.kind)
	}
	b.fail("function %s(%s) does not exist, or is not supported in PostgreSQL's dialect", name, strings.Join(kinds, ", "))
}

func (b *binder) function(name string, args []value) value {
	if v, ok := b.math(name, args); ok {
		return v
	}
	if v, ok := b.extension(name, args); ok {
		return v
	}
	b.charsAsText(name, args)
	if name == "to_char" && len(args) == 2 && isNumber(args[0].kind) {
		return b.numberToChar(args[0], args[1])
	}
	if name == "substring" && len(args) > 1 && !isWhole(args[1].kind) && args[1].parameter == nil { // a string there is a pattern
		name = "substring_regex"
	}
	if (name == "extract" || name == "date_part" || name == "date_trunc" || name == "to_char") && len(args) == 2 {
		if moment := args[map[bool]int{false: 1}[name == "to_char"]]; moment.kind == unknownKind {
			b.noFunction(name, args)
		}
	}
	if name == "format" {
		return b.formatted(args)
	}
	if name == "random" && len(args) == 0 {
		return b.of(b.flinkCall("RAND"))
	}
	if name == "current_setting" && len(args) == 1 {
		return b.setting(b.known(args[0]))
	}
	if name == "age" && len(args) == 2 && (args[0].kind == types.Timestamp || args[1].kind == types.Timestamp) {
		k := b.operandKind(name, args[0], args[1])
		args = []value{b.convert(args[0], k), b.convert(args[1], k)}
	}
	if to, ok := castFunctions[name]; ok && len(args) == 1 {
		return b.convert(args[0], to)
	}
	v, ok := b.overload(name, functions[name], args)
	if !ok {
		b.noFunction(name, args)
	}
	if name == "extract" {
		unit, _ := args[0].x.(*expr.Literal).Value.(string)
		v.scale, v.varies = fieldScale(unit, args[1].kind), false
	}
	return v
}

// setting is current_setting. Only the time zone is a part of a stored plan.
func (b *binder) setting(name value) value {
	zone := b.Scope.Env.Zone.String()
	_, err := namedZone(zone)
	if l, ok := name.x.(*expr.Literal); !ok || !strings.EqualFold(fmt.Sprint(l.Value), "timezone") || err != nil ||
		zoneAbbreviations[zone] != 0 { // as the zone of a session, CET has summer time
		b.fail("in a query of tables, current_setting supports only 'TimeZone', if that is UTC or a name such as Europe/Paris")
	}
	return b.of(&expr.Literal{Value: zone, T: text.Required()})
}

// overload prefers a signature that needs no conversion.
func (b *binder) overload(name string, all []signature, args []value) (_ value, ok bool) {
	i := slices.IndexFunc(all, func(s signature) bool {
		return slices.EqualFunc(args, s.params, func(a value, k types.Kind) bool { return a.kind == k || a.kind == unknownKind })
	})
	if i < 0 {
		i = slices.IndexFunc(all, func(s signature) bool {
			return slices.EqualFunc(args, s.params, func(a value, k types.Kind) bool { return widens(a.kind, k) })
		})
	}
	if i < 0 {
		return value{}, false
	}
	s, operands := all[i], make([]expr.Expr, len(args))
	for i, a := range args {
		operands[i] = b.convert(a, s.params[i]).x
		if s.params[i] == intervalKind && name != "+" && name != "-" {
			name += " of interval"
		}
	}
	if name == "date_trunc" && len(args) == 2 { // not that of an interval
		name = "FLOOR" // by which filters on the clock are maintained
	}
	x := b.open(name, storage(s.result), true, func(zone *time.Location) expr.Scalar {
		kept := &kept{}
		return func(values []types.Value) (types.Value, error) { return s.f(arguments{values, s.params, zone, kept}) }
	}, operands...)
	if s.result == types.Decimal {
		return loose(x), true
	}
	return value{x: x, kind: s.result}, true
}
