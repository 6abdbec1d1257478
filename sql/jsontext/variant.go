package jsontext

import (
	"encoding/json"
	"fmt"
	"strconv"
	"strings"

	"github.com/weirstream/weir/sql/types"
)

// maxVariantDepth bounds how deep the arrays and objects of a VARIANT stand within each other.
const maxVariantDepth = 1000

// Variant is a JSON text in the one spelling that a VARIANT has: keys in their order, no blanks, and numbers as Flink writes them.
// With duplicates the last of several members of one name counts; without, they are an error.
func Variant(s string, duplicates bool) (string, error) {
	d := json.NewDecoder(strings.NewReader(s))
	d.UseNumber()
	v, err := variantValue(d, duplicates, 0)
	return string(Append(nil, v)), err
}

func variantValue(d *json.Decoder, duplicates bool, depth int) (any, error) {
	token, err := d.Token()
	if n, ok := token.(json.Number); ok {
		return variantNumber(string(n)), nil
	}
	if _, nested := token.(json.Delim); !nested {
		return token, err
	}
	if depth == maxVariantDepth {
		return nil, fmt.Errorf("it is nested more than %d deep", maxVariantDepth)
	}
	list, object, isObject := []any{}, map[string]any{}, token == json.Delim('{')
	for d.More() {
		if isObject {
			if token, err = d.Token(); err != nil {
				return nil, err
			}
		}
		v, err := variantValue(d, duplicates, depth+1)
		key, _ := token.(string)
		switch _, again := object[key]; {
		case err != nil:
			return nil, err
		case !isObject:
			list = append(list, v)
		case again && !duplicates:
			return nil, fmt.Errorf("the key %.100q is there twice", key)
		default:
			object[key] = v
		}
	}
	if _, err = d.Token(); isObject {
		return object, err
	}
	return list, err
}

// variantNumber is a DOUBLE if it has an exponent, and else a decimal without zeros at the end of its fraction.
func variantNumber(s string) Raw {
	if strings.ContainsAny(s, "eE") {
		if f, err := strconv.ParseFloat(s, 64); err == nil {
			return Raw(types.FloatText(f, 64))
		}
	} else if strings.Contains(s, ".") {
		return Raw(strings.TrimSuffix(strings.TrimRight(s, "0"), "."))
	}
	return Raw(s)
}
