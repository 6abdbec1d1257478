package expr

import (
	"fmt"
	"math"
	"strconv"
	"strings"
)

func init() {
	define("INET_ATON(text) bigint?", intFunc(func(r *row) int64 { return orNull(r)(addressNumber(r.text(0))) }))
	define("INET_NTOA(bigint) text?", textFunc(func(r *row) string {
		n := r.int(0)
		if n < 0 || n > math.MaxUint32 {
			r.setNull()
			return ""
		}
		return fmt.Sprintf("%d.%d.%d.%d", byte(n>>24), byte(n>>16), byte(n>>8), byte(n))
	}))
}

// addressNumber is the number of an IPv4 address. In a short one the last part is the last byte: 127.1 is 127.0.0.1.
func addressNumber(address string) (n int64, ok bool) {
	parts := strings.SplitN(address, ".", 4)
	for i, part := range parts {
		b, err := strconv.ParseUint(part, 10, 8)
		if err != nil {
			return 0, false
		}
		if i < len(parts)-1 {
			b <<= 24 - 8*i
		}
		n |= int64(b)
	}
	return n, true
}
