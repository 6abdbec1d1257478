package orderedjson

import (
	"bytes"
	"encoding/json"
	"fmt"
	"slices"
)

// Object is a JSON object. Of repeated members it has the first position and the last value.
type Object struct {
	Names  []string
	Values map[string]any
}

// Set adds or replaces a member.
func (o *Object) Set(name string, v any) {
	if o.Values == nil {
		o.Values = map[string]any{}
	}
	if _, ok := o.Values[name]; !ok {
		o.Names = append(o.Names, name)
	}
	o.Values[name] = v
}

// maxDepth bounds the nesting of values, and so the recursion of callers.
const maxDepth = 200

// Parse returns the first value of data, and the bytes after it. A value is nil, a bool, a json.Number, a string, an
// []any or an Object.
func Parse(data []byte) (v any, rest []byte, err error) {
	d := json.NewDecoder(bytes.NewReader(data))
	d.UseNumber()
	v, err = parse(d, 0)
	return v, data[d.InputOffset():], err
}

func parse(d *json.Decoder, depth int) (any, error) {
	token, err := d.Token()
	opening, nested := token.(json.Delim)
	if !nested {
		return token, err
	}
	if depth == maxDepth {
		return nil, fmt.Errorf("it is nested more than %d levels deep", maxDepth)
	}
	var items []any // names and values in turn, for an object
	for d.More() {
		v, err := parse(d, depth+1)
		if err != nil {
			return nil, err
		}
		items = append(items, v)
	}
	if _, err := d.Token(); err != nil || opening == '[' {
		return items, err
	}
	var o Object
	for pair := range slices.Chunk(items, 2) {
		o.Set(pair[0].(string), pair[1])
	}
	return o, nil
}
