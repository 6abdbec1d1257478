package jars

import (
	"encoding/binary"
	"errors"
	"io"
	"reflect"
)

const (
	// frameBytes is the size from which a request with records or state is sent, and the next one begun.
	frameBytes = 256 << 10
	// maxFrame, in bytes, is the most that a Java array holds.
	maxFrame = 1<<31 - 1
)

var (
	be         = binary.BigEndian
	errDamaged = errors.New("the JVM has sent a damaged frame")
)

// frame is a request that is being written.
type frame []byte

func (f *frame) begin(op byte) *frame { *f = append((*f)[:0], 0, 0, 0, 0, op); return f }
func (f *frame) int8(n int) *frame    { *f = append(*f, byte(n)); return f }
func (f *frame) int16(n int) *frame   { *f = be.AppendUint16(*f, uint16(n)); return f }
func (f *frame) int32(n int) *frame   { *f = be.AppendUint32(*f, uint32(n)); return f }
func (f *frame) int64(n int64) *frame { *f = be.AppendUint64(*f, uint64(n)); return f }

func (f *frame) bytes(b []byte) *frame { *f = append(*f.int32(len(b)), b...); return f }
func (f *frame) text(s string) *frame  { *f = append(*f.int32(len(s)), s...); return f }

func (f *frame) bool(b bool) *frame {
	if b {
		return f.int8(1)
	}
	return f.int8(0)
}

// message appends a struct of protocol.go.
func (f *frame) message(m any) *frame { return f.value(reflect.ValueOf(m)) }

func (f *frame) value(v reflect.Value) *frame {
	switch x := v.Interface().(type) {
	case bool:
		return f.bool(x)
	case int:
		return f.int32(x)
	case int64:
		return f.int64(x)
	case string:
		return f.text(x)
	case []byte:
		return f.bytes(x)
	}
	if v.Kind() == reflect.Slice {
		f.int32(v.Len())
		for i := range v.Len() {
			f.value(v.Index(i))
		}
		return f
	}
	for i := range v.NumField() {
		f.value(v.Field(i))
	}
	return f
}

// body is a reply that is being read. After its end all values are zero, and err is set.
type body struct {
	rest []byte
	err  error
}

func (b *body) more() bool { return len(b.rest) > 0 }

func (b *body) take(n int) []byte {
	if n < 0 || n > len(b.rest) {
		b.rest, b.err = nil, errDamaged
		return make([]byte, 8)
	}
	taken := b.rest[:n:n]
	b.rest = b.rest[n:]
	return taken
}

func (b *body) int8() int     { return int(b.take(1)[0]) }
func (b *body) bool() bool    { return b.int8() != 0 }
func (b *body) int16() int    { return int(be.Uint16(b.take(2))) }
func (b *body) int32() int    { return int(int32(be.Uint32(b.take(4)))) }
func (b *body) int64() int64  { return int64(be.Uint64(b.take(8))) }
func (b *body) bytes() []byte { return b.take(b.int32()) }

// readMessage reads a struct of protocol.go.
func readMessage[M any](b *body) (m M) {
	b.value(reflect.ValueOf(&m).Elem())
	return m
}

func (b *body) value(v reflect.Value) {
	switch x := v.Addr().Interface().(type) {
	case *bool:
		*x = b.bool()
	case *int:
		*x = b.int32()
	case *int64:
		*x = b.int64()
	case *string:
		*x = string(b.bytes())
	case *[]byte:
		*x = b.bytes()
	default:
		if v.Kind() == reflect.Struct {
			for i := range v.NumField() {
				b.value(v.Field(i))
			}
			return
		}
		for n := b.int32(); n > 0 && b.err == nil; n-- {
			v.Set(reflect.Append(v, reflect.Zero(v.Type().Elem())))
			b.value(v.Index(v.Len() - 1))
		}
	}
}

// reply is a frame from the JVM. Its body is never reused, so records may point into it.
type reply struct {
	op   byte
	body []byte
}

func readReply(r io.Reader) (reply, error) {
	var header [headerBytes]byte
	if _, err := io.ReadFull(r, header[:]); err != nil {
		return reply{}, err
	}
	size, op := be.Uint32(header[:]), header[4]
	if size > maxFrame || op < replyDone || op > replyWake {
		return reply{}, errDamaged
	}
	next := reply{op, make([]byte, size)}
	_, err := io.ReadFull(r, next.body)
	return next, err
}
