package expr

import (
	"math"
	"net/netip"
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
		return netip.AddrFrom4([4]byte{byte(n >> 24), byte(n >> 16), byte(n >> 8), byte(n)}).String()
	}))
}

// addressNumber is the number of an IPv4 address. In a short one the last part is the last byte: 127.1 is 127.0.0.1.
func addressNumber(address string) (n int64, ok bool) {
	for i, more := 0, true; more; i++ {
		var part string
		part, address, more = strings.Cut(address, ".")
		b, err := strconv.ParseUint(part, 10, 8)
		if err != nil || i > 3 {
			return 0, false
		}
		if more && i < 3 {
			b <<= 24 - 8*i
		}
		n |= int64(b)
	}
	return n, true
}
