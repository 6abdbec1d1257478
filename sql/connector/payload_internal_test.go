package connector

import (
	"testing"

	"github.com/weirstream/weir/sql/column"
)

func TestPartEncoderAllocatesAtMostOnce(t *testing.T) {
	e := partEncoder{encode: func(buf []byte, _ *column.Batch, length int) ([]byte, error) {
		for range length {
			buf = append(buf, 'x')
		}
		return buf, nil
	}}
	b := new(column.Batch)
	encode := func(length int) {
		if out, err := e.bytes(b, length); err != nil || len(out) != length || length == 0 && out != nil {
			t.Fatalf("a message of %d bytes is %#v, error %v", length, out, err)
		}
	}
	for length, want := range map[int]float64{200: 0, 2000: 1} { // small ones share a chunk
		if n := testing.AllocsPerRun(100, func() { encode(length) }); n != want {
			t.Errorf("%v allocations for each message of %d bytes, want %v", n, length, want)
		}
	}
	encode(0)
}
