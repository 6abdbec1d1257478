package pgcatalog

import (
	"math"
	"regexp"
	"slices"
	"strings"

	"github.com/jackc/pgx/v5/pgtype"
)

// Result types that depend on the arguments.
const (
	sameType uint32 = math.MaxUint32 - iota
	elementType
	arrayType
)

func resultType(oid uint32, args []expression) uint32 {
	switch oid {
	case sameType:
		return commonType(args)
	case elementType:
		return ElementOf(args[0].oid)
	case arrayType:
		return ArrayOf(args[0].oid)
	}
	return oid
}

type function struct {
	oid         uint32
	least, most int // arguments
	of          func(r *run, a []any) any
	// takesNulls is false if a null argument makes the result null. expands says that the result is an array of rows.
	takesNulls, expands bool
}

func (f function) apply(r *run, args []any) any {
	if !f.takesNulls && slices.Contains(args, nil) {
		return nil
	}
	return f.of(r, args)
}

func functionNamed(name string, arguments int) function {
	f, ok := functions[name]
	if !ok || arguments < f.least || arguments > f.most { // I1
		fail("42883", "function %.80s with %d arguments is not supported in a query of the system catalogs", name, arguments)
	}
	return f
}

var functions = map[string]function{}

// define adds a function under each of some names.
func define(names string, oid uint32, least, most int, of func(r *run, a []any) any) {
	for _, name := range strings.Fields(names) {
		functions[name] = function{oid, least, most, of, nullTakers[name], setFunctions[name]}
	}
}

var (
	nullTakers   = wordSet("is coalesce nullif concat format format_type json_build_object")
	setFunctions = wordSet("unnest generate_series generate_subscripts _pg_expandarray pg_partition_ancestors pg_get_keywords")
)

func init() {
	defineOperators()
	defineTextFunctions()
	defineArrayFunctions()
	defineCatalogFunctions()
	defineTimeFunctions()
	defineSignals()
}

func defineOperators() {
	for names, signs := range map[string][]int{"= is": {0}, "<> !=": {-1, 1}, "<": {-1}, "<=": {-1, 0}, ">": {1}, ">=": {0, 1}} {
		define(names, boolean, 2, 2, func(_ *run, a []any) any { return slices.Contains(signs, compare(a[0], a[1])) })
	}
	for name, of := range map[string]func(x, y int64) int64{
		"+": func(x, y int64) int64 { return x + y }, "-": func(x, y int64) int64 { return x - y },
		"*": func(x, y int64) int64 { return x * y }, "&": func(x, y int64) int64 { return x & y },
		"/": func(x, y int64) int64 { return x / y }, "%": func(x, y int64) int64 { return x % y },
		"<<": func(x, y int64) int64 { return x << uint64(y) }, ">>": func(x, y int64) int64 { return x >> uint64(y) },
	} {
		define(name, sameType, 2, 2, func(_ *run, a []any) any {
			if (name == "/" || name == "%") && toInt(a[1]) == 0 {
				fail("22012", "division by zero")
			}
			return of(toInt(a[0]), toInt(a[1]))
		})
	}
	define("not", boolean, 1, 1, func(_ *run, a []any) any { return !isTrue(a[0]) })
	define("coalesce", sameType, 1, maxTokens, func(_ *run, a []any) any { return append(withoutNulls(a), nil)[0] })
	define("nullif", sameType, 2, 2, func(_ *run, a []any) any { return when(compare(a[0], a[1]) != 0, a[0]) })
	define("||", sameType, 2, 2, func(_ *run, a []any) any {
		if left, ok := a[0].([]any); ok {
			return slices.Concat(left, toArray(a[1]))
		}
		return joined(a, "")
	})
}

// when is v if a condition holds, and else null.
func when(condition bool, v any) any {
	if condition {
		return v
	}
	return nil
}

func (r *run) matches(v any, pattern string) bool {
	if r.pattern == nil || r.pattern.String() != pattern {
		var err error
		if r.pattern, err = regexp.Compile(pattern); err != nil {
			fail("2201B", "%v", err)
		}
	}
	r.spend(len(pattern) * len(toText(v)) / 64)
	return r.pattern.MatchString(toText(v))
}

func likePattern(like, escape string) string {
	var b strings.Builder
	escaped := false
	for _, c := range like {
		switch {
		case !escaped && string(c) == escape:
		case escaped || c != '%' && c != '_':
			b.WriteString(regexp.QuoteMeta(string(c)))
		case c == '%':
			b.WriteString(".*")
		case c == '_':
			b.WriteString(".")
		}
		escaped = !escaped && string(c) == escape
	}
	return "(?s)^" + b.String() + "$"
}

// QuoteName quotes a name if PostgreSQL would.
func QuoteName(name string) string {
	if name != "" && !isDigit(name[0]) && !reserved[name] && strings.Trim(name, "abcdefghijklmnopqrstuvwxyz0123456789_") == "" {
		return name
	}
	return `"` + strings.ReplaceAll(name, `"`, `""`) + `"`
}

// parseName splits a qualified name.
func parseName(v any) []string {
	tokens, _ := Scan(nil, toText(v))
	p := &parser{tokens: tokens}
	parts := separated(p, ".", p.name)
	if len(p.tokens) > 0 {
		p.unexpected()
	}
	return parts
}

func defineTextFunctions() {
	for name, flags := range map[string]string{"~": "", "!~": "", "~*": "(?i)", "!~*": "(?i)"} {
		define(name, boolean, 2, 2, func(r *run, a []any) any { return r.matches(a[0], flags+toText(a[1])) != (name[0] == '!') })
	}
	for name, flags := range map[string]string{"like": "", "ilike": "(?i)"} {
		define(name, boolean, 2, 3, func(r *run, a []any) any {
			return r.matches(a[0], flags+likePattern(toText(a[1]), toText(append(a, `\`)[2])))
		})
	}
	for name, of := range map[string]func(string) string{"lower": strings.ToLower, "upper": strings.ToUpper, "quote_ident": QuoteName} {
		define(name, text, 1, 1, func(_ *run, a []any) any { return of(toText(a[0])) })
	}
	define("concat", text, 1, maxTokens, func(_ *run, a []any) any { return joined(a, "") })
	define("format", text, 1, maxTokens, format)
	define("length", integer, 1, 1, func(_ *run, a []any) any { return int64(len([]rune(toText(a[0])))) })
	define("trim btrim", text, 1, 2, func(_ *run, a []any) any { return strings.Trim(toText(a[0]), toText(append(a, " ")[1])) })
	define("parse_ident", pgtype.TextArrayOID, 1, 1, func(_ *run, a []any) any { return arrayFrom(parseName(a[0])) })
	define("replace", text, 3, 3, func(r *run, a []any) any {
		r.allocate(len(toText(a[0])) * len(toText(a[2])) / 16)
		return strings.ReplaceAll(toText(a[0]), toText(a[1]), toText(a[2]))
	})
	define("substring substr", text, 2, 3, func(_ *run, a []any) any {
		runes, from := []rune(toText(a[0])), toInt(a[1])-1
		if len(a) == 3 {
			runes = runes[:min(max(from+toInt(a[2]), 0), int64(len(runes)))]
		}
		return string(runes[min(max(from, 0), int64(len(runes))):])
	})
}

// format has the specifiers %s, %I and %%, without positions and widths.
func format(r *run, a []any) any {
	if a[0] == nil {
		return nil
	}
	var b strings.Builder
	for rest, args := toText(a[0]), a[1:]; ; rest = rest[1:] {
		before, after, found := strings.Cut(rest, "%")
		b.WriteString(before)
		rest = after
		switch {
		case !found:
			return r.sized(b.String())
		case strings.HasPrefix(rest, "%"):
			b.WriteByte('%')
			continue
		case len(args) > 0 && strings.HasPrefix(rest, "s"):
			b.WriteString(toText(args[0]))
		case len(args) > 0 && args[0] != nil && strings.HasPrefix(rest, "I"):
			b.WriteString(QuoteName(toText(args[0])))
		default:
			fail("22023", "format supports %%s and %%I, each with an argument, which for %%I is not null")
		}
		args = args[1:]
	}
}

func (r *run) series(from, to int64) (all []any) {
	for n := from; n <= to; n++ {
		r.allocate(8)
		all = append(all, n)
	}
	return all
}

func defineArrayFunctions() {
	length := func(array any) int64 { return int64(len(toArray(array))) }
	upperBound := func(array any) int64 { return lowerBound(array) + length(array) - 1 }
	for name, of := range map[string]func(any) int64{"array_length": length, "array_lower": lowerBound, "array_upper": upperBound} {
		define(name, integer, 2, 2, func(_ *run, a []any) any { return when(length(a[0]) > 0 && toInt(a[1]) == 1, of(a[0])) })
	}
	define("[]", elementType, 2, 2, func(_ *run, a []any) any {
		if i := toInt(a[1]) - lowerBound(a[0]); i >= 0 && i < length(a[0]) {
			return toArray(a[0])[i]
		}
		return nil
	})
	define("array_to_string", text, 2, 2, func(r *run, a []any) any {
		r.allocate(len(toArray(a[0])) * len(toText(a[1])) / 16)
		return joined(toArray(a[0]), toText(a[1]))
	})
	define("string_to_array", pgtype.TextArrayOID, 2, 2, func(r *run, a []any) any {
		r.allocate(len(toText(a[0])))
		return arrayFrom(strings.Split(toText(a[0]), toText(a[1])))
	})
	define("unnest", elementType, 1, 1, func(_ *run, a []any) any { return a[0] })
	define("generate_series", integer, 2, 2, func(r *run, a []any) any { return r.series(toInt(a[0]), toInt(a[1])) })
	define("generate_subscripts", integer, 2, 2, func(r *run, a []any) any { return r.series(lowerBound(a[0]), upperBound(a[0])) })
	define("_pg_expandarray", pgtype.RecordOID, 1, 1, func(r *run, a []any) any {
		var rows []any
		for i, v := range toArray(a[0]) {
			r.allocate(16)
			rows = append(rows, record{"x": toInt(v), "n": int64(i + 1)})
		}
		return rows
	})
}

// ofValues makes an aggregate skip nulls, and return null if nothing else is there.
func ofValues(of func(values []any, second any) any) func([]any, any) any {
	return func(values []any, second any) any {
		if values = withoutNulls(values); len(values) == 0 {
			return nil
		}
		return of(values, second)
	}
}

var (
	least    = ofValues(func(v []any, _ any) any { return slices.MinFunc(v, compare) })
	greatest = ofValues(func(v []any, _ any) any { return slices.MaxFunc(v, compare) })
)

var aggregates = map[string]struct {
	oid uint32
	of  func(values []any, second any) any
}{
	"min": {sameType, least}, "bool_and": {boolean, least}, "max": {sameType, greatest}, "bool_or": {boolean, greatest},
	"count":      {bigint, func(v []any, _ any) any { return int64(len(withoutNulls(v))) }},
	"array_agg":  {arrayType, func(v []any, _ any) any { return when(len(v) > 0, v) }},
	"string_agg": {text, ofValues(func(v []any, separator any) any { return joined(v, toText(separator)) })},
}
