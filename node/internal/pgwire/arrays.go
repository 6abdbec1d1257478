package pgwire

import (
	"encoding/binary"
	"fmt"
	"strings"
	"time"

	"github.com/weirstream/weir/node/internal/pgwire/pgcatalog"
	"github.com/weirstream/weir/sql/types"
)

// declaredType is the type of a parameter with an OID; false if clients may not declare it.
func declaredType(oid uint32) (types.Type, bool) {
	if kind, ok := parameterKinds[oid]; ok {
		return types.Of(kind), true
	}
	element := pgcatalog.ElementOf(oid)
	return types.Type{Kind: types.Array, Elem: new(types.Of(parameterKinds[element]))}, parameterKinds[element] != types.Null
}

// parameterOID is oidOf for a parameter, where an array is not JSON.
func parameterOID(t types.Type) uint32 {
	if t.Kind == types.Array {
		return pgcatalog.ArrayOf(oidOf(*t.Elem))
	}
	return oidOf(t)
}

// parseArray reads an array of one dimension in PostgreSQL's text format. Decimals get the type that holds them all.
func (c *conn) parseArray(t types.Type, text string) (types.Type, types.Value, bool) {
	array, ok := pgcatalog.ParseArray(text)
	if !ok {
		return t, nil, false
	}
	if t.Elem.Kind == types.Decimal {
		whole, scale := 1, 0
		for _, e := range array {
			digits, _ := e.(string)
			d := decimalTypeOf(digits)
			whole, scale = max(whole, d.Precision-d.Scale), max(scale, d.Scale)
		}
		t.Elem = &types.Type{Kind: types.Decimal, Precision: whole + scale, Scale: scale}
	}
	values := make([]types.Value, len(array))
	for i, e := range array {
		if e == nil {
			continue
		}
		values[i], ok = parseValue(*t.Elem, e.(string), c.zone)
		if !ok {
			return t, nil, false
		}
	}
	return t, values, true
}

// arrayConstant is constant for an array. Flink's dialect has no empty literal.
func arrayConstant(element types.Type, values []types.Value, zone *time.Location) (_ string, err error) {
	if len(values) == 0 {
		null, err := constant(element, nil, zone)
		return "ARRAY_REMOVE(ARRAY[" + null + "], " + null + ")", err
	}
	texts := make([]string, len(values))
	for i, v := range values {
		if n, _ := v.(int64); n > 0 && element.IsWhole() { // a lookup by key does not convert strings
			texts[i] = fmt.Sprintf("CAST(%d AS %s)", n, element.Full())
		} else if texts[i], err = constant(element, v, zone); err != nil {
			return "", err
		}
	}
	return "ARRAY[" + strings.Join(texts, ", ") + "]", nil
}

func (o *output) arrayText(element types.Type, values []types.Value) string {
	texts, oid := make([]any, len(values)), oidOf(element)
	for i, v := range values {
		if v != nil {
			texts[i] = o.text(oid, element, v)
		}
	}
	return pgcatalog.ArrayText(texts)
}

// arrayBinary writes the number of dimensions, whether there are nulls, the type of the elements, the length and the first index of each
// dimension, and the elements with their sizes.
func (o *output) arrayBinary(element types.Type, values []types.Value) (b []byte, _ error) {
	put := func(words ...int) {
		for _, w := range words {
			b = binary.BigEndian.AppendUint32(b, uint32(w))
		}
	}
	oid := oidOf(element)
	if len(values) == 0 {
		put(0, 0, int(oid))
		return b, nil
	}
	put(1, 0, int(oid), len(values), 1)
	for _, v := range values {
		if v == nil {
			binary.BigEndian.PutUint32(b[4:], 1)
			put(-1)
			continue
		}
		encoded, err := o.binary(oid, element, v)
		if err != nil {
			return nil, err
		}
		put(len(encoded))
		b = append(b, encoded...)
	}
	return b, nil
}
