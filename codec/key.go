package codec

import (
	"bytes"
	"cmp"
	"fmt"
	"reflect"
	"strings"
	"unsafe"

	"github.com/weirstream/weir/flow"
)

// Key is everything that keyed operators need to know of a key type. Its functions may be called by many goroutines and
// allocate nothing, but for composite keys with strings whose encoded form is longer than keyRoom.
type Key[K comparable] struct {
	// Codec writes equal keys as equal bytes, and different keys as different ones.
	Codec flow.Codec[K]
	// Hash is frozen, since state on disk is found by it (I4): booleans and integers of any width are widened to 64 bits,
	// with their sign if they have one, and hashed by flow.HashUint64; strings by flow.HashString; all others by
	// flow.HashBytes of their encoded form.
	Hash func(k *K) uint64
	// HashAll sets out[i] to the hash of keys[i]. out is at least as long as keys.
	HashAll func(keys []K, out []uint64)
	// Compare is a total order: numbers by value, strings by their bytes, all others by the bytes of their encoded form.
	// It is 0 exactly for equal keys, which all NaNs are.
	Compare func(a, b *K) int
	// Normalize makes equal keys the same in memory: -0 becomes +0, and each NaN the same one. It is nil for keys without floats.
	Normalize func(k K) K
	// Inline says that K has no pointers, so that tables may hold keys in their slots.
	Inline bool
}

// keyRoom is the length in bytes of encoded keys up to which hashing and comparing need no memory but the stack.
const keyRoom = 128

// KeyFor returns the Key of K. It refuses what cannot be a key: interfaces, pointers and channels, wherever they are in K,
// and time.Time, whose == looks at the zone; the error names the path and says what to use instead.
//
// Floats: -0 and +0 are the same key, as they are equal in Go, and all NaNs are one key, though none is equal to itself. Who wants them
// apart takes math.Float64bits for the key. Types that hold a unique.Handle (netip.Addr) are stored by their MarshalBinary, which must not fail for
// any value.
func KeyFor[K comparable]() (Key[K], error) {
	c, err := compileFor[K](&compiler{keys: true})
	if err != nil {
		return Key[K]{}, err
	}
	t := reflect.TypeFor[K]()
	f := keyFuncsOf(t, c.root)
	return Key[K]{
		Codec:   c,
		Hash:    func(k *K) uint64 { return f.hash(unsafe.Pointer(k)) },
		HashAll: func(keys []K, out []uint64) { f.hashAll(unsafe.Pointer(unsafe.SliceData(keys)), out[:len(keys)]) },
		Compare: func(a, b *K) int { return f.compare(unsafe.Pointer(a), unsafe.Pointer(b)) },
		Inline:  pointerFree(t), Normalize: normalizer[K](),
	}, nil
}

// keyFuncs are the functions of a Key whose type is forgotten, so that there is one set for each form of keys and not for each
// type.
type keyFuncs struct {
	hash    func(k unsafe.Pointer) uint64
	hashAll func(keys unsafe.Pointer, out []uint64) // of as many as out has
	compare func(a, b unsafe.Pointer) int
}

func keyFuncsOf(t reflect.Type, root *plan) keyFuncs {
	switch t.Kind() {
	case reflect.Bool:
		return boolKey()
	case reflect.Int:
		return integerKey[int]()
	case reflect.Int8:
		return integerKey[int8]()
	case reflect.Int16:
		return integerKey[int16]()
	case reflect.Int32:
		return integerKey[int32]()
	case reflect.Int64:
		return integerKey[int64]()
	case reflect.Uint:
		return integerKey[uint]()
	case reflect.Uint8:
		return integerKey[uint8]()
	case reflect.Uint16:
		return integerKey[uint16]()
	case reflect.Uint32:
		return integerKey[uint32]()
	case reflect.Uint64:
		return integerKey[uint64]()
	case reflect.String:
		return stringKey()
	}
	f := encodedKey(root)
	switch t.Kind() {
	case reflect.Float32:
		f.compare = func(a, b unsafe.Pointer) int { return cmp.Compare(*(*float32)(a), *(*float32)(b)) }
	case reflect.Float64:
		f.compare = func(a, b unsafe.Pointer) int { return cmp.Compare(*(*float64)(a), *(*float64)(b)) }
	}
	return f
}

func boolKey() keyFuncs {
	widen := func(b bool) uint64 {
		if b {
			return 1
		}
		return 0
	}
	return keyFuncs{
		hash: func(k unsafe.Pointer) uint64 { return flow.HashUint64(widen(*(*bool)(k))) },
		hashAll: func(keys unsafe.Pointer, out []uint64) {
			for i, v := range unsafe.Slice((*bool)(keys), len(out)) {
				out[i] = flow.HashUint64(widen(v))
			}
		},
		compare: func(a, b unsafe.Pointer) int { return cmp.Compare(widen(*(*bool)(a)), widen(*(*bool)(b))) },
	}
}

func integerKey[I integer]() keyFuncs {
	return keyFuncs{
		hash: func(k unsafe.Pointer) uint64 { return flow.HashUint64(uint64(*(*I)(k))) },
		hashAll: func(keys unsafe.Pointer, out []uint64) {
			if unsafe.Sizeof(I(0)) == 8 {
				hashWords(unsafe.Slice((*uint64)(keys), len(out)), out)
				return
			}
			in := unsafe.Slice((*I)(keys), len(out))
			out = out[:len(in)]
			for i, v := range in {
				out[i] = flow.HashUint64(uint64(v))
			}
		},
		compare: func(a, b unsafe.Pointer) int { return cmp.Compare(*(*I)(a), *(*I)(b)) },
	}
}

// hashWords is a function of its own, because the compiler does not inline the hash into a closure of integerKey.
func hashWords(keys, out []uint64) {
	out = out[:len(keys)]
	for i, k := range keys {
		out[i] = flow.HashUint64(k)
	}
}

func stringKey() keyFuncs {
	return keyFuncs{
		hash: func(k unsafe.Pointer) uint64 { return flow.HashString(*(*string)(k)) },
		hashAll: func(keys unsafe.Pointer, out []uint64) {
			for i, v := range unsafe.Slice((*string)(keys), len(out)) {
				out[i] = flow.HashString(v)
			}
		},
		compare: func(a, b unsafe.Pointer) int { return strings.Compare(*(*string)(a), *(*string)(b)) },
	}
}

// encodedKey hashes and compares by encoded bytes.
func encodedKey(p *plan) keyFuncs {
	if p.raw {
		return rawKey(p.size)
	}
	return keyFuncs{
		hash: func(k unsafe.Pointer) uint64 {
			var room [keyRoom]byte
			return flow.HashBytes(encodeKey(p, hidden(&room), k))
		},
		hashAll: func(keys unsafe.Pointer, out []uint64) {
			var room [keyRoom]byte
			buf := hidden(&room)
			for i := range out {
				buf = encodeKey(p, buf, unsafe.Add(keys, uintptr(i)*p.size))
				out[i] = flow.HashBytes(buf)
			}
		},
		compare: func(a, b unsafe.Pointer) int {
			var roomA, roomB [keyRoom]byte
			return bytes.Compare(encodeKey(p, hidden(&roomA), a), encodeKey(p, hidden(&roomB), b))
		},
	}
}

// rawKey is encodedKey for keys whose encoded form lies in memory already.
func rawKey(size uintptr) keyFuncs {
	encoded := func(k unsafe.Pointer) []byte { return unsafe.Slice((*byte)(k), size) }
	return keyFuncs{
		hash: func(k unsafe.Pointer) uint64 { return flow.HashBytes(encoded(k)) },
		hashAll: func(keys unsafe.Pointer, out []uint64) {
			for i := range out {
				out[i] = flow.HashBytes(encoded(unsafe.Add(keys, uintptr(i)*size)))
			}
		},
		compare: func(a, b unsafe.Pointer) int { return bytes.Compare(encoded(a), encoded(b)) },
	}
}

func encodeKey(p *plan, buf []byte, v unsafe.Pointer) []byte {
	buf, err := p.append(buf[:0], v)
	if err != nil { // only a MarshalBinary can, against its promise
		panic(fmt.Sprintf("codec: a key cannot be encoded: %v", err))
	}
	return buf
}

// hidden is room as a slice of which the compiler does not see that it refers to room, so that room stays on the stack
// although functions it does not know are given the slice. That is right as long as they keep none of it: plans do not,
// and methods of users never see it.
func hidden(room *[keyRoom]byte) []byte {
	p := uintptr(unsafe.Pointer(room))
	return unsafe.Slice(*(**byte)(unsafe.Pointer(&p)), keyRoom)
}
