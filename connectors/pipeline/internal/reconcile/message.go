package reconcile

import (
	"encoding/csv"
	"encoding/json"
	"errors"
	"slices"
	"strings"

	"github.com/weirstream/weir/connectors/internal/replica"
)

// parseKey returns the target that the key of a message names, and how many columns follow. The name is empty for any other key.
func parseKey(key string) (target string, columns int) {
	if strings.HasPrefix(key, "{") {
		fields := fieldsOf(key)
		_ = json.Unmarshal(fields["TableId"], &target) // it stays empty
		return target, len(fields) - 1
	}
	fields, err := csv.NewReader(strings.NewReader(key)).Read()
	if err != nil { // another program has written this key
		return "", 0
	}
	return fields[0], len(fields) - 1
}

// hasKeyOf reports whether the key of a message has the columns of a table's present key. CSV tells only their number.
func hasKeyOf(t *replica.Table, key string) bool {
	_, columns := parseKey(key)
	fields := fieldsOf(key)
	return columns == len(t.Key) &&
		(fields == nil || !slices.ContainsFunc(t.Key, func(at int) bool { return fields[t.Columns[at].Name] == nil }))
}

// object is the text of a JSON object, or empty for null.
type object string

func (o *object) UnmarshalJSON(text []byte) error {
	if text[0] == '{' {
		*o = object(text)
	}
	return nil
}

// envelope has the members of both debezium-json and canal-json.
type envelope struct {
	Payload *envelope `json:"payload"`
	Op      string    `json:"op"`
	Before  object    `json:"before"`
	After   object    `json:"after"`
	Type    string    `json:"type"`
	Old     []object  `json:"old"`
	Data    []object  `json:"data"`
}

// parseValue reads the value of a message in any format that the sink may have had.
func parseValue(value []byte) (Change, error) {
	if value == nil { // a tombstone
		return Change{Replaces: true}, nil
	}
	var e envelope
	if err := json.Unmarshal(value, &e); err != nil {
		return Change{}, err
	} else if e.Payload != nil {
		e = *e.Payload
	}
	if len(e.Old) == 1 {
		e.Before = e.Old[0]
	}
	if len(e.Data) == 1 && e.Type == "DELETE" {
		e.Before = e.Data[0]
	} else if len(e.Data) == 1 {
		e.After = e.Data[0]
	}
	if e.Before == "" && e.After == "" {
		return Change{}, errors.New("it has no row")
	}
	return Change{string(e.Before), string(e.After), e.Before == "" && (e.Op == "u" || e.Type == "UPDATE")}, nil
}

// hasOnlyKey reports whether an old row may come from a database that logs no more than the key. derived names the columns that have a
// value even then, besides those in the key of the message.
func hasOnlyKey(row, key string, derived []string) bool {
	inKey := fieldsOf(key)
	for name := range fieldsOf(row) {
		if inKey[name] == nil && !slices.Contains(derived, name) {
			return false
		}
	}
	return true
}
