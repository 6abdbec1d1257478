package rowdata

import (
	"strings"

	"github.com/weirstream/weir/sql/column"
	"github.com/weirstream/weir/sql/types"
)

// KeyText formats a packed key for a message. It consists of some columns of rows with the types ts.
func KeyText(ts []types.Type, key []int, packed string) string {
	columns, values := make([]column.Column, len(key)), make([]string, len(key))
	Project(FormOf(ts...), key).Unpack(packed, columns, 0)
	for k, c := range key {
		values[k] = types.Text(ts[c], columns[k].Value(ts[c], 0), nil)
	}
	return strings.Join(values, ", ")
}
