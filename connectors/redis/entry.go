package redis

import (
	"cmp"
	"encoding/json"
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"

	"github.com/weirstream/weir/connectors"
	"github.com/weirstream/weir/flow"
)

// DefaultField is the field of an entry that holds a formatted record.
const DefaultField = "value"

// ID identifies an entry of a stream. Redis writes it as MILLIS-SEQUENCE.
type ID struct {
	Millis   uint64 `json:"Millis"`
	Sequence uint64 `json:"Sequence"`
}

// ParseID reads MILLIS-SEQUENCE, or MILLIS alone.
func ParseID(text string) (id ID, err error) {
	millis, sequence, both := strings.Cut(text, "-")
	if id.Millis, err = strconv.ParseUint(millis, 10, 64); err == nil && both {
		id.Sequence, err = strconv.ParseUint(sequence, 10, 64)
	}
	if err != nil {
		return id, fmt.Errorf("cannot parse %q as the ID of an entry, such as 1735689600000-0", text)
	}
	return id, nil
}

func (id ID) String() string {
	return strconv.FormatUint(id.Millis, 10) + "-" + strconv.FormatUint(id.Sequence, 10)
}

// Time returns when the entry was added, if Redis chose its ID. It is flow.MinTime for an ID beyond the year 9999.
func (id ID) Time() flow.Time {
	const year10000 = 253402300800000
	if id.Millis >= year10000 {
		return flow.MinTime
	}
	return flow.Time(id.Millis)
}

func (id ID) less(other ID) bool {
	return cmp.Or(cmp.Compare(id.Millis, other.Millis), cmp.Compare(id.Sequence, other.Sequence)) < 0
}

// previous returns the ID before id. No entry has the ID 0-0.
func (id ID) previous() ID {
	switch {
	case id.Sequence > 0:
		return ID{id.Millis, id.Sequence - 1}
	case id.Millis > 0:
		return ID{id.Millis - 1, math.MaxUint64}
	}
	return id
}

// Field is a field of a hash or of an entry.
type Field struct{ Name, Value string }

// Entry is an entry of a stream.
type Entry struct {
	Stream string
	ID     ID
	Fields []Field
}

// Get returns the value of a field. Of several with that name, it returns the last.
func (e *Entry) Get(name string) (value string, found bool) {
	for _, f := range slices.Backward(e.Fields) {
		if f.Name == name {
			return f.Value, true
		}
	}
	return "", false
}

// Letter describes an entry that cannot be decoded. Its key is the ID, and its headers are the fields.
func (e *Entry) Letter() connectors.DeadLetter {
	l := connectors.DeadLetter{Source: e.Stream, Key: []byte(e.ID.String()), Reason: "entry " + e.ID.String() + ": "}
	all := map[string]connectors.Payload{}
	for _, f := range e.Fields {
		all[f.Name] = []byte(f.Value)
		l.Headers = append(l.Headers, connectors.LetterHeader{Key: f.Name, Value: all[f.Name]})
	}
	l.Value, _ = json.Marshal(all) // a Payload cannot fail
	l.Time = int64(max(e.ID.Time(), 0))
	return l
}

// appendFields appends the pairs of a reply that has names and values in turns.
func appendFields(fields []Field, reply any) []Field {
	flat, _ := reply.([]any)
	for i := 0; i+1 < len(flat); i += 2 {
		name, _ := flat[i].(string)
		value, _ := flat[i+1].(string)
		fields = append(fields, Field{name, value})
	}
	return fields
}
