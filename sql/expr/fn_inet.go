package expr

import (
	"encoding/binary"
	"math"
	"math/bits"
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
		b := r.buffer()
		for shift := 24; shift >= 0; shift -= 8 {
			part := octets[byte(n>>shift)]
			b = binary.LittleEndian.AppendUint32(b, part)[:len(b)+(bits.Len32(part)+7)/8]
		}
		return r.finish(b[:len(b)-1])
	}))
}

// octets has the digits of each byte and a dot, as little-endian text.
var octets = func() (all [256]uint32) {
	for i := range all {
		all[i] = binary.LittleEndian.Uint32([]byte(strconv.Itoa(i) + ".\x00\x00"))
	}
	return all
}()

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
