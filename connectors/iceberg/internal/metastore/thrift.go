package metastore

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"net"
	"slices"

	"github.com/apache/thrift/lib/go/thrift"
)

// fields is a Thrift struct by field ID. Unlike generated code, it keeps the fields of newer servers (I3). A value is a
// bool, int8, int16, int32, int64, float64, string, fields or collection.
type fields map[int16]any

// collection is a list or a set, or a map whose items are keys and values in turn.
type collection struct {
	kind, key, elem thrift.TType
	items           []any
}

// get returns the zero value for a field that is absent or has another type.
func get[T any](f fields, id int16) T {
	v, _ := f[id].(T)
	return v
}

func itemsOf[T any](f fields, id int16) (items []T) {
	for _, item := range get[collection](f, id).items {
		if v, ok := item.(T); ok {
			items = append(items, v)
		}
	}
	return items
}

func stringMap(f fields, id int16) map[string]string {
	m, items := map[string]string{}, itemsOf[string](f, id)
	for i := 0; i+1 < len(items); i += 2 {
		m[items[i]] = items[i+1]
	}
	return m
}

func listOf[T any](items ...T) collection {
	c := collection{kind: thrift.LIST, elem: typeOf(*new(T))}
	for _, item := range items {
		c.items = append(c.items, item)
	}
	return c
}

func mapOf(m map[string]string) collection {
	c := collection{kind: thrift.MAP, key: thrift.STRING, elem: thrift.STRING}
	for _, key := range slices.Sorted(maps.Keys(m)) {
		c.items = append(c.items, key, m[key])
	}
	return c
}

func typeOf(v any) thrift.TType {
	switch x := v.(type) {
	case bool:
		return thrift.BOOL
	case int8:
		return thrift.BYTE
	case int16:
		return thrift.I16
	case int32:
		return thrift.I32
	case int64:
		return thrift.I64
	case float64:
		return thrift.DOUBLE
	case string:
		return thrift.STRING
	case collection:
		return x.kind
	}
	return thrift.STRUCT
}

// Write implements thrift.TStruct for the binary protocol, which marks the end of nothing but a struct.
func (f fields) Write(ctx context.Context, p thrift.TProtocol) error {
	for _, id := range slices.Sorted(maps.Keys(f)) {
		if err := cmp.Or(p.WriteFieldBegin(ctx, "", typeOf(f[id]), id), writeValue(ctx, p, f[id])); err != nil {
			return err
		}
	}
	return p.WriteFieldStop(ctx)
}

func writeValue(ctx context.Context, p thrift.TProtocol, v any) (err error) {
	switch x := v.(type) {
	case bool:
		return p.WriteBool(ctx, x)
	case int8:
		return p.WriteByte(ctx, x)
	case int16:
		return p.WriteI16(ctx, x)
	case int32:
		return p.WriteI32(ctx, x)
	case int64:
		return p.WriteI64(ctx, x)
	case float64:
		return p.WriteDouble(ctx, x)
	case string:
		return p.WriteString(ctx, x)
	case fields:
		return x.Write(ctx, p)
	}
	c := v.(collection)
	if c.kind == thrift.MAP {
		err = p.WriteMapBegin(ctx, c.key, c.elem, len(c.items)/2)
	} else {
		err = p.WriteListBegin(ctx, c.elem, len(c.items))
	}
	for i := 0; i < len(c.items) && err == nil; i++ {
		err = writeValue(ctx, p, c.items[i])
	}
	return err
}

// Read implements thrift.TStruct.
func (f fields) Read(ctx context.Context, p thrift.TProtocol) error { return f.read(ctx, p, 0) }

func (f fields) read(ctx context.Context, p thrift.TProtocol, depth int) error {
	for {
		_, kind, id, err := p.ReadFieldBegin(ctx)
		if err != nil || kind == thrift.STOP {
			return err
		}
		if f[id], err = readValue(ctx, p, kind, depth+1); err != nil {
			return err
		}
	}
}

func readValue(ctx context.Context, p thrift.TProtocol, kind thrift.TType, depth int) (_ any, err error) {
	if depth > thrift.DEFAULT_RECURSION_DEPTH {
		return nil, errors.New("the response is nested too deeply")
	}
	c, size := collection{kind: kind}, 0
	switch kind {
	case thrift.BOOL:
		return p.ReadBool(ctx)
	case thrift.BYTE:
		return p.ReadByte(ctx)
	case thrift.I16:
		return p.ReadI16(ctx)
	case thrift.I32:
		return p.ReadI32(ctx)
	case thrift.I64:
		return p.ReadI64(ctx)
	case thrift.DOUBLE:
		return p.ReadDouble(ctx)
	case thrift.STRING:
		return p.ReadString(ctx)
	case thrift.STRUCT:
		f := fields{}
		return f, f.read(ctx, p, depth)
	case thrift.LIST, thrift.SET:
		c.elem, size, err = p.ReadListBegin(ctx)
	case thrift.MAP:
		c.key, c.elem, size, err = p.ReadMapBegin(ctx)
		size *= 2
	default:
		return nil, fmt.Errorf("the response has the unknown type %d", kind)
	}
	for i := 0; i < size && err == nil; i++ {
		of := c.elem
		if kind == thrift.MAP && i%2 == 0 {
			of = c.key
		}
		c.items = append(c.items, nil)
		c.items[i], err = readValue(ctx, p, of, depth+1)
	}
	return c, err
}

// maxThriftResponse bounds a response, in bytes.
const maxThriftResponse = 100 << 20

// roundTrip calls a method. The result has the return value as field 0, or else one of the method's exceptions.
func roundTrip(ctx context.Context, conn net.Conn, method string, args fields) (fields, error) {
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	defer context.AfterFunc(ctx, func() { _ = conn.Close() })()
	p := thrift.NewTBinaryProtocolConf(thrift.NewStreamTransport(io.LimitReader(conn, maxThriftResponse), conn), nil)
	result := fields{}
	if _, err := thrift.NewTStandardClient(p, p).Call(context.WithoutCancel(ctx), method, args, result); err != nil {
		return nil, cmp.Or(ctx.Err(), err)
	}
	return result, nil
}
