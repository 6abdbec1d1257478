package parquet

import (
	"reflect"
	"unsafe"

	"github.com/parquet-go/parquet-go"
)

// cell has the layout of parquet.Value, which the library can only build byte by byte. A Value that is copied right after that stalls
// the processor, which took a quarter of a writer's time. A cell is written in three words.
type cell struct {
	pointer *byte
	bits    uint64 // a number, or the length of the bytes at pointer
	rest    uint64 // the kind, the levels and the column
}

// hasCells says that the library's version has that layout. A program may be built with a newer one.
var hasCells = func() bool {
	t := reflect.TypeFor[parquet.Value]()
	if t.Size() != unsafe.Sizeof(cell{}) || t.Field(0).Type != reflect.TypeFor[*byte]() {
		return false
	}
	text := []byte("abc")
	number, bytes := cellOf(parquet.Int64Value(-2)), cellOf(parquet.ByteArrayValue(text))
	return number.pointer == nil && int64(number.bits) == -2 && int32(cellOf(parquet.Int32Value(-3)).bits) == -3 &&
		cellOf(parquet.DoubleValue(2)).bits == 1<<62 && bytes.pointer == &text[0] && bytes.bits == 3
}()

func cellOf(v parquet.Value) cell { return *(*cell)(unsafe.Pointer(&v)) }

func cellsOf(values []parquet.Value) []cell {
	return unsafe.Slice((*cell)(unsafe.Pointer(unsafe.SliceData(values))), len(values))
}
