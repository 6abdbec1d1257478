package iceberg

import (
	"encoding/binary"
	"fmt"
	"math"
	"math/big"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/twmb/murmur3"

	"github.com/weirstream/weir/sql/types"
)

// firstPartitionID is the field id of a table's first partition field.
const firstPartitionID = 1000

type partitionSpec struct {
	ID     int              `json:"spec-id"`
	Fields []partitionField `json:"fields"`
}

type partitionField struct {
	Name      string `json:"name"`
	Transform string `json:"transform"`
	Source    int    `json:"source-id"`
	ID        int    `json:"field-id"`
}

const identity, bucket, truncate, void = "identity", "bucket", "truncate", "void"

// partitioned reports whether the spec divides the table.
func (s *partitionSpec) partitioned() bool {
	return slices.ContainsFunc(s.Fields, func(f partitionField) bool { return f.Transform != void })
}

// transform is a partition field that is bound to the type of its source.
type transform struct {
	partitionField
	name     string // without the parameter
	n        int    // buckets, or the width
	from, to types.Type
	uuid     bool // the result is one
	known    bool // apply works
}

var transformText = regexp.MustCompile(`^(\w+)(?:\[(\d{1,10})\])?$`)

// bindTransform binds a field to its source, which is nil if the table no longer knows it.
func bindTransform(f partitionField, source *field) transform {
	t := transform{partitionField: f, to: types.Of(types.Int)}
	m := transformText.FindStringSubmatch(f.Transform)
	if m == nil || source == nil {
		return t
	}
	t.name, t.from = m[1], source.sql().Nullable()
	t.n, _ = strconv.Atoi(m[2]) // 0 if there is no parameter
	primitive, sized := t.from.Kind != types.Null && source.Type.children == nil, t.n > 0 && t.n <= math.MaxInt32
	switch t.name {
	case identity, void:
		t.to, t.uuid, t.known = t.from, source.Type.kind == uuidKind, primitive
	case bucket:
		t.known = sized && primitive && !t.from.IsFloating() && t.from.Kind != types.Boolean
	case truncate:
		t.to, t.known = t.from, sized && (t.from.IsExact() || t.from.IsText() || t.from.Kind == types.Varbinary)
	case "year", "month", "hour":
		t.known = t.from.IsTimestamp() || t.from.Kind == types.Date && t.name != "hour"
	case "day":
		t.to, t.known = types.Of(types.Date), t.from.IsTimestamp() || t.from.Kind == types.Date
	}
	return t
}

// apply returns the partition value of v.
func (t *transform) apply(v types.Value) types.Value {
	switch {
	case v == nil || t.name == void:
		return nil
	case t.name == identity:
		return v
	case t.name == bucket:
		return int64(t.hash(v)&math.MaxInt32) % int64(t.n)
	case t.name == truncate:
		return t.truncated(v)
	}
	days, nanos := v.(int64), int64(0)
	if t.from.IsTimestamp() {
		days, nanos = t.from.Split(days)
	}
	switch t.name {
	case "hour":
		return days*24 + nanos/int64(time.Hour)
	case "day":
		return days
	}
	year, month, _ := types.Civil(days)
	if t.name == "year" {
		return int64(year - epochYear)
	}
	return int64((year-epochYear)*12 + month - 1)
}

const epochYear = 1970

func (t *transform) hash(v types.Value) uint32 {
	switch x := v.(type) {
	case string:
		return murmur3.StringSum32(x)
	case int64:
		if t.from.Kind == types.Time || t.from.IsTimestamp() && t.from.Nanos() {
			x = (x - floorMod(x, micro)) / micro
		}
		return murmur3.Sum32(binary.LittleEndian.AppendUint64(make([]byte, 0, 8), uint64(x)))
	}
	return murmur3.Sum32(encodeValue(t.from, v))
}

func floorMod(a, b int64) int64 { return (a%b + b) % b }

func (t *transform) truncated(v types.Value) types.Value {
	switch x := v.(type) {
	case string:
		return prefix(t.from, x, t.n)
	case int64:
		if x -= floorMod(x, int64(t.n)); t.from.Kind == types.Int {
			return int64(int32(x)) // it wraps around, as in Java, whose readers compute the same
		}
		return x
	}
	x := v.(types.Int128)
	return x.Sub(types.Of128(new(big.Int).Mod(x.Big(), big.NewInt(int64(t.n))).Int64()))
}

// maxFolder bounds a partition value in the name of a folder, in bytes. The name is only for people: manifests have the value.
const maxFolder = 100

var unsafeInPath = regexp.MustCompile(`[^A-Za-z0-9._-]`)

// folder names the folder of a partition value.
func (t *transform) folder(v types.Value) string {
	text := "null"
	switch n, _ := v.(int64); {
	case v == nil:
	case t.name == "year":
		text = strconv.FormatInt(epochYear+n, 10)
	case t.name == "month":
		text = time.Date(epochYear, time.Month(n+1), 1, 0, 0, 0, 0, time.UTC).Format("2006-01")
	case t.name == "hour":
		text = time.Unix(n*3600, 0).UTC().Format("2006-01-02-15")
	case t.to.IsBytes():
		text = fmt.Sprintf("%x", v)
	default:
		text = types.Text(t.to, v, time.UTC)
	}
	safe := func(s string) string {
		s = unsafeInPath.ReplaceAllString(s, "_")
		return s[:min(len(s), maxFolder)]
	}
	return safe(t.Name) + "=" + safe(text)
}

var partitionCall = regexp.MustCompile(`(?i)^(year|month|day|hour|bucket|truncate|identity|void)s?\s*\((.*)\)$`)

// newSpec parses terms such as "region", "day(ts)" and "bucket(16, id)".
func newSpec(terms []string, columns []field) (partitionSpec, error) {
	spec := partitionSpec{Fields: []partitionField{}}
	for i, term := range terms {
		f, name := partitionField{Transform: identity, ID: firstPartitionID + i}, term
		suffix := ""
		if m := partitionCall.FindStringSubmatch(term); m != nil && indexByName(columns, term) < 0 {
			f.Transform, name = strings.ToLower(m[1]), strings.TrimSpace(m[2])
			suffix = map[string]string{identity: "", truncate: "_trunc", void: "_null", bucket: "_bucket", "year": "_year",
				"month": "_month", "day": "_day", "hour": "_hour"}[f.Transform]
			if n, rest, two := strings.Cut(name, ","); two && (f.Transform == bucket || f.Transform == truncate) {
				if n, name = strings.TrimSpace(n), strings.TrimSpace(rest); indexByName(columns, n) >= 0 {
					n, name = name, n // Iceberg's documentation has both orders
				}
				f.Transform += "[" + n + "]"
			}
			name = strings.Trim(name, "`")
		}
		at := indexByName(columns, name)
		if at < 0 {
			return spec, fmt.Errorf("cannot partition by %s: there is no column %s", term, name)
		}
		f.Name, f.Source = columns[at].Name+suffix, columns[at].ID
		if !bindTransform(f, &columns[at]).known {
			return spec, fmt.Errorf("cannot partition a column of type %s by %s; there are year(c), month(c), day(c), hour(c), bucket(n, c) "+
				"and truncate(n, c)", columns[at].Type.kind, term)
		}
		if suffix != "" && indexByName(columns, f.Name) >= 0 ||
			slices.ContainsFunc(spec.Fields, func(other partitionField) bool { return other.Name == f.Name }) {
			return spec, fmt.Errorf("cannot partition by %s: the name %s is taken", term, f.Name)
		}
		spec.Fields = append(spec.Fields, f)
	}
	return spec, nil
}

// term reverses newSpec.
func (t *transform) term(source string) string {
	switch {
	case t.name == identity:
		return source
	case t.n > 0:
		return fmt.Sprintf("%s(%d, %s)", t.name, t.n, source)
	}
	return t.Transform + "(" + source + ")"
}

// partitionKey identifies a partition among those of all specs.
func partitionKey(spec int, values []types.Value) string {
	key := appendIntKey(nil, int64(spec))
	for _, v := range values {
		key = appendKey(key, v)
	}
	return string(key)
}
