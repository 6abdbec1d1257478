// Package codec encodes and decodes values: records that travel between processes, and state in snapshots. It also
// defines how a key type is hashed, ordered and stored.
//
// A flow.Codec is the counterpart of Flink's TypeSerializer.
//
// [For] inspects a type once, by reflection. The result is a tree of functions over unsafe.Pointer that know all sizes
// and offsets. Reflection is needed again only to allocate maps, pointers, and slices whose elements are not plain
// bytes. Codecs have no state and are safe for concurrent use.
//
// # Format
//
// The format has no tags: both sides know the type, and a fingerprint identifies it.
//
//	bool                 1 byte, 0 or 1
//	integers, floats     little-endian, 1 to 8 bytes; int and uint are 8
//	string               length, bytes
//	struct               its fields in order, except those named _
//	array                its elements
//	slice                0 for nil, or length + 1 and the elements
//	map                  0 for nil, or length + 1 and key, value, key, value, ... sorted by the keys' bytes
//	pointer              0 for nil, or 1 and the value that it points to
//	time.Time            seconds since 1970 in 8 bytes, nanoseconds in 4
//	encoding.BinaryMarshaler, if a type cannot be stored otherwise    length, bytes
//	a type with a codec from Register, inside another type            length, bytes
//
// Lengths are unsigned varints. Integers have a fixed width: three of them take 22 ns to write and read as varints, but
// 12 ns as adjacent struct fields, which become one copy of 24 bytes.
//
// # Reading the source
//
// Reading order: codec.go (For and the errors), plan.go (the tree of functions), scalars.go, struct.go, collections.go,
// maps.go and marshaler.go (the kinds of types), layout.go (what a type contains), key.go. MessagePack is separate, in
// msgpack.go, msgpackscan.go and packable.go. Then registry.go (custom codecs and the default), batch.go and times.go
// (batches between processes), fingerprint.go, and names.go (type names in fingerprints). Invariants:
//
//	I1  Read of what Append wrote returns an equal value, and exactly the bytes that follow it.
//	I2  Equal values have equal encodings, regardless of map iteration order.
//	I3  Read of arbitrary bytes returns a value or an error, and allocates at most a fixed multiple of the input.
//	I4  Formats and hashes do not change between releases unless the fingerprint changes.
package codec
