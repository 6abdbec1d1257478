package dbserver

import (
	"strconv"
	"strings"
)

// Enclose puts name between the quotation marks q, and doubles each q within it.
func Enclose(q, name string) string { return q + strings.ReplaceAll(name, q, q+q) + q }

// ToNumber parses an unsigned integer that the server has printed. v must not be nil.
func ToNumber(v *string) uint64 {
	n, _ := strconv.ParseUint(*v, 10, 64) // the catalog's numbers are well-formed
	return n
}
