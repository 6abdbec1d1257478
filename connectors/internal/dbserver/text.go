package dbserver

import (
	"strconv"
	"strings"
)

func Enclose(q, name string) string { return q + strings.ReplaceAll(name, q, q+q) + q }

func ToNumber(v *string) uint64 {
	n, _ := strconv.ParseUint(*v, 10, 64) // the catalog's numbers are well-formed
	return n
}
