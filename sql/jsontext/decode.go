package jsontext

import (
	"encoding/json"
	"fmt"
	"unicode/utf8"
	"unsafe"

	"github.com/weirstream/weir/internal/jsonscan"
)

// decoder builds the tree of a JSON text.
type decoder struct {
	jsonscan.Scanner
	text     string // has the bytes of Data
	maxDepth int
	variant  bool // numbers are Raw, as a VARIANT spells them
	unique   bool // a repeated key is an error
}

func newDecoder(s string) decoder {
	if !utf8.ValidString(s) {
		s = string([]rune(s)) // each invalid byte becomes U+FFFD
	}
	// The scanner does not write to its data.
	return decoder{Scanner: jsonscan.Scanner{Data: unsafe.Slice(unsafe.StringData(s), len(s))}, text: s, maxDepth: jsonscan.MaxDepth}
}

func (d *decoder) value(depth int) (any, error) {
	if c := d.Peek(); c == '{' || c == '[' {
		if depth == d.maxDepth {
			return nil, fmt.Errorf("it is nested more than %d deep", d.maxDepth)
		}
		if c == '{' {
			return d.object(depth)
		}
		return d.array(depth)
	}
	var t jsonscan.Token
	if err := d.Value(&t); err != nil {
		return nil, err
	}
	if d.variant && t.Kind == jsonscan.Number {
		return variantNumber(string(t.Data)), nil
	}
	return scalar(&t), nil
}

func scalar(t *jsonscan.Token) any {
	switch t.Kind {
	case jsonscan.Bool:
		return t.Data[0] == 't'
	case jsonscan.String:
		return jsonscan.Text(t.Data, t.Escaped)
	case jsonscan.Number:
		return json.Number(t.Data)
	}
	return nil
}

func (d *decoder) object(depth int) (any, error) {
	object := map[string]any{}
	for more := d.Enter('}'); more; {
		raw, escaped, err := d.Key()
		if err != nil {
			return nil, err
		}
		key, size := jsonscan.Text(raw, escaped), len(object)
		if object[key], err = d.value(depth + 1); err != nil {
			return nil, err
		}
		if d.unique && len(object) == size {
			return nil, fmt.Errorf("the key %.100q appears twice", key)
		}
		if more, err = d.More('}'); err != nil {
			return nil, err
		}
	}
	return object, nil
}

func (d *decoder) array(depth int) (any, error) {
	list := []any{}
	for more := d.Enter(']'); more; {
		v, err := d.value(depth + 1)
		if err == nil {
			more, err = d.More(']')
		}
		if err != nil {
			return nil, err
		}
		list = append(list, v)
	}
	return list, nil
}
