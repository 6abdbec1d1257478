package connector

import (
	"fmt"
	"strconv"
	"strings"
	"time"

	"github.com/weirstream/weir/sql/types"
)

// MetadataColumn describes what a column can have after METADATA FROM.
type MetadataColumn struct {
	Key string
	// Type is the usual SQL type of the column.
	Type        string
	Writable    bool
	Description string
}

// Metadata is a metadata column of messages of type M. The functions that make one take a getter, whose second result
// is false for NULL, and a setter, which is not called for NULL. A nil setter makes the column read-only, and a nil
// getter makes it always NULL. Values are cast to the column's declared type as Flink casts them.
type Metadata[M any] struct {
	MetadataColumn
	// reader and writer return nil for a type that the metadata cannot have.
	reader func(t types.Type, zone *time.Location) func(*M) types.Value
	writer func(t types.Type, zone *time.Location) func(*M, types.Value)
}

// As returns m with another name for its usual type, such as INT for an IntMetadata.
func (m Metadata[M]) As(sqlType string) Metadata[M] {
	m.Type = sqlType
	return m
}

// Describe returns the descriptions of metadata, for Spec.Metadata.
func Describe[M any](metadata []Metadata[M]) []MetadataColumn {
	all := make([]MetadataColumn, len(metadata))
	for i, m := range metadata {
		all[i] = m.MetadataColumn
	}
	return all
}

// newMetadata takes the casts between T and a column's type, which are nil where there is none.
func newMetadata[M, T any](c MetadataColumn, get func(*M) (T, bool), set func(*M, T),
	toValue func(types.Type, *time.Location) func(T) types.Value, fromValue func(types.Type, *time.Location) func(types.Value) T,
) Metadata[M] {
	c.Writable = set != nil
	return Metadata[M]{
		MetadataColumn: c,
		reader: func(t types.Type, zone *time.Location) func(*M) types.Value {
			cast := toValue(t, zone)
			if cast == nil {
				return nil
			}
			return func(m *M) types.Value {
				if get != nil {
					if v, ok := get(m); ok {
						return cast(v)
					}
				}
				return nil
			}
		},
		writer: func(t types.Type, zone *time.Location) func(*M, types.Value) {
			cast := fromValue(t, zone)
			if cast == nil || set == nil {
				return nil
			}
			return func(m *M, v types.Value) { set(m, cast(v)) }
		},
	}
}

// boxed and unboxed are the casts of a type whose Go value is T already.
func boxed[T any](fits func(types.Type) bool) func(types.Type, *time.Location) func(T) types.Value {
	return func(t types.Type, _ *time.Location) func(T) types.Value {
		if !fits(t) {
			return nil
		}
		return func(v T) types.Value { return v }
	}
}

func unboxed[T any](fits func(types.Type) bool) func(types.Type, *time.Location) func(types.Value) T {
	return func(t types.Type, _ *time.Location) func(types.Value) T {
		if !fits(t) {
			return nil
		}
		return func(v types.Value) T { return v.(T) }
	}
}

func isString(t types.Type) bool  { return t.IsText() || t.IsBytes() }
func isBoolean(t types.Type) bool { return t.Kind == types.Boolean }
func isHeaders(t types.Type) bool { return t.Kind == types.Map && t.Key.IsText() && isString(*t.Elem) }

// TextMetadata is a STRING, which may also be declared as BYTES.
func TextMetadata[M any](key, description string, get func(*M) (string, bool), set func(*M, string)) Metadata[M] {
	c := MetadataColumn{Key: key, Type: "STRING", Description: description}
	return newMetadata(c, get, set, boxed[string](isString), unboxed[string](isString))
}

// BoolMetadata is a BOOLEAN.
func BoolMetadata[M any](key, description string, get func(*M) (bool, bool), set func(*M, bool)) Metadata[M] {
	c := MetadataColumn{Key: key, Type: "BOOLEAN", Description: description}
	return newMetadata(c, get, set, boxed[bool](isBoolean), unboxed[bool](isBoolean))
}

// IntMetadata is a BIGINT, which may be declared as any integer type, and read as STRING.
func IntMetadata[M any](key, description string, get func(*M) (int64, bool), set func(*M, int64)) Metadata[M] {
	c := MetadataColumn{Key: key, Type: "BIGINT", Description: description}
	return newMetadata(c, get, set, func(t types.Type, zone *time.Location) func(int64) types.Value {
		if t.IsText() {
			return func(n int64) types.Value { return strconv.FormatInt(n, 10) }
		}
		return boxed[int64](types.Type.IsWhole)(t, zone)
	}, unboxed[int64](types.Type.IsWhole))
}

// TimeMetadata is a TIMESTAMP_LTZ(3). As TIMESTAMP or STRING it is the time in the session's zone, and as an integer it
// is in milliseconds since 1970.
func TimeMetadata[M any](key, description string, get func(*M) (time.Time, bool), set func(*M, time.Time)) Metadata[M] {
	return newMetadata(MetadataColumn{Key: key, Type: "TIMESTAMP_LTZ(3)", Description: description}, get, set, timeToValue, timeFromValue)
}

func timeToValue(t types.Type, zone *time.Location) func(time.Time) types.Value {
	switch {
	case t.IsWhole():
		return func(at time.Time) types.Value { return at.UnixMilli() }
	case t.IsText():
		return func(at time.Time) types.Value { return at.In(zone).Format("2006-01-02 15:04:05.000") }
	case t.Kind == types.Timestamp:
		return func(at time.Time) types.Value { return t.OfStd(SameClock(at.In(zone), time.UTC)) }
	case t.IsTimestamp():
		return func(at time.Time) types.Value { return t.OfStd(at) }
	}
	return nil
}

func timeFromValue(t types.Type, zone *time.Location) func(types.Value) time.Time {
	switch {
	case t.IsWhole():
		return func(v types.Value) time.Time { return time.UnixMilli(v.(int64)) }
	case t.Kind == types.Timestamp:
		return func(v types.Value) time.Time { return SameClock(t.Std(v.(int64)), zone) }
	case t.IsTimestamp():
		return func(v types.Value) time.Time { return t.Std(v.(int64)) }
	}
	return nil
}

// Header is a name and a value beside a message. A nil Value is NULL.
type Header struct {
	Key   string
	Value []byte
}

// MapMetadata is a MAP<STRING, BYTES>, whose values may also be declared as STRING. Of several headers with one name,
// the last is read.
func MapMetadata[M any](key, description string, get func(*M) ([]Header, bool), set func(*M, []Header)) Metadata[M] {
	c := MetadataColumn{Key: key, Type: "MAP<STRING, BYTES>", Description: description}
	return newMetadata(c, get, set, headersToValue, headersFromValue)
}

func headersToValue(t types.Type, _ *time.Location) func([]Header) types.Value {
	if !isHeaders(t) {
		return nil
	}
	return func(headers []Header) types.Value {
		entries := []types.Entry{}
		for _, h := range headers {
			e := types.Entry{Key: h.Key}
			if h.Value != nil {
				e.Value = string(h.Value)
			}
			if at := types.Find(*t.Key, entries, h.Key); at >= 0 {
				entries[at] = e
			} else {
				entries = append(entries, e)
			}
		}
		return entries
	}
}

func headersFromValue(t types.Type, _ *time.Location) func(types.Value) []Header {
	if !isHeaders(t) {
		return nil
	}
	return func(v types.Value) (headers []Header) {
		for _, e := range v.([]types.Entry) {
			var h Header
			h.Key, _ = e.Key.(string)
			if text, ok := e.Value.(string); ok {
				h.Value = []byte(text)
			}
			headers = append(headers, h)
		}
		return headers
	}
}

func listMetadata[M any](all []Metadata[M]) string {
	if len(all) == 0 {
		return "the connector has none"
	}
	var parts []string
	for _, m := range all {
		parts = append(parts, m.Key+" "+m.Type)
	}
	return "there are " + strings.Join(parts, ", ")
}

// ReadMetadata returns the function that reads a metadata column, for a connector that does not use a Payload.
func ReadMetadata[M any](all []Metadata[M], c Column, zone *time.Location) (func(*M) types.Value, error) {
	return metadataReader(all, c, zone)
}

func metadataReader[M any](all []Metadata[M], c Column, zone *time.Location) (func(*M) types.Value, error) {
	for _, m := range all {
		if m.Key != c.Metadata {
			continue
		}
		if read := m.reader(c.Type, zone); read != nil {
			return read, nil
		}
		return nil, fmt.Errorf("the metadata '%s' is no %s; %s", c.Metadata, c.Type, listMetadata(all))
	}
	return nil, fmt.Errorf("messages have no metadata '%s'; %s", c.Metadata, listMetadata(all))
}

func metadataWriter[M any](all []Metadata[M], c Column, zone *time.Location) (func(*M, types.Value), error) {
	for _, m := range all {
		if m.Key == c.Metadata {
			if write := m.writer(c.Type, zone); write != nil {
				return write, nil
			}
		}
	}
	return nil, fmt.Errorf("the metadata '%s' is not written as %s; declare it VIRTUAL", c.Metadata, c.Type)
}
