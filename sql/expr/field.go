package expr

import (
	"unsafe"

	"github.com/weirstream/weir/sql/column"
	"github.com/weirstream/weir/sql/types"
)

// fieldKernel reads field i of rows of type t. Sliding windows, joins and UNNEST repeat a row in place, so a text field is
// unpacked once for each run of rows that share their memory.
func fieldKernel(c *Call, args []Kernel, t types.Type, i int) Kernel {
	read, isText := fieldReader(t, i).(textFunc)
	if !isText {
		return rowByRow(c, args, fieldReader(t, i), true)
	}
	var packed, field string
	var null bool
	kernel := rowByRow(c, args, textFunc(func(r *row) string {
		if next := r.text(0); packed == "" || unsafe.StringData(next) != unsafe.StringData(packed) || len(next) != len(packed) {
			packed, field = next, read(r)
			null = r.null
		}
		r.null = null
		return field
	}), true)
	return func(b *column.Batch, rows []int32) *column.Column {
		packed = "" // the next batch may have other rows in the same memory
		return kernel(b, rows)
	}
}

// fieldReader is the function that reads field i of argument 0, a packed ROW of type t. It unpacks no other field.
func fieldReader(t types.Type, i int) any {
	return elementReader(&t.Fields[i].Type, func(r *row) string {
		rest := r.text(0)
		for k := range i {
			rest = rest[elementSize(&t.Fields[k].Type, rest):]
		}
		return rest
	})
}
