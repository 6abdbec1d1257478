package avro

import (
	"crypto/sha256"
	"encoding/binary"
	"fmt"

	"github.com/twmb/avro/ocf"
)

// blockSize is how many bytes of data are gathered in a block before they are compressed.
const blockSize = 64 << 10

// ContainerWriter writes the blocks of container files of one schema.
type ContainerWriter[T any] struct {
	encode encodeDatum[T]
	codec  ocf.Codec
	sync   [syncSize]byte
	header []byte
	data   []byte
	count  int64
}

// NewContainerWriter makes a writer that compresses with codec: null, deflate, snappy, zstandard or xz.
func NewContainerWriter[T any](codec string, opts ...Option) (*ContainerWriter[T], error) {
	o := optionsOf(opts)
	encode, schema, err := encoderOf[T](&o)
	if err != nil {
		return nil, err
	}
	return newContainerWriter(codec, schema.String(), encode)
}

func newContainerWriter[T any](codec, schema string, encode encodeDatum[T]) (_ *ContainerWriter[T], err error) {
	w := &ContainerWriter[T]{encode: encode}
	if w.codec, err = codecOf(codec); err != nil {
		return nil, err
	}
	name := "null"
	if w.codec != nil {
		name = w.codec.Name()
	}
	if stream, ok := w.codec.(streamCodec); ok { // the library's codecs all compress, and trying one is expensive
		if _, err := stream.Compress(nil); err != nil {
			return nil, fmt.Errorf("the Avro codec %s can only be read; use deflate, snappy, zstandard or xz", name)
		}
	}
	h := append([]byte(magic), 4) // two pairs
	for _, s := range []string{"avro.codec", name, "avro.schema", schema} {
		h = append(binary.AppendVarint(h, int64(len(s))), s...)
	}
	h = append(h, 0)
	// The marker is the same for all files with this header, so that a restored job can append to a file.
	sum := sha256.Sum256(h)
	copy(w.sync[:], sum[:])
	w.header = append(h, w.sync[:]...)
	return w, nil
}

// Header returns the bytes that start each file.
func (w *ContainerWriter[T]) Header() []byte { return w.header }

// Append adds a record, and appends a block to buf if one is full.
func (w *ContainerWriter[T]) Append(buf []byte, v *T) ([]byte, error) {
	data, err := w.encode(w.data, v)
	if err != nil {
		return buf, err
	}
	w.data = data
	if w.count++; len(w.data) < blockSize {
		return buf, nil
	}
	return w.Flush(buf)
}

// Flush appends to buf a block of the records that were added since the last one.
func (w *ContainerWriter[T]) Flush(buf []byte) ([]byte, error) {
	if w.count == 0 {
		return buf, nil
	}
	data := w.data
	if w.codec != nil {
		var err error
		if data, err = w.codec.Compress(data); err != nil {
			return buf, err
		}
	}
	buf = binary.AppendVarint(binary.AppendVarint(buf, w.count), int64(len(data)))
	buf = append(append(buf, data...), w.sync[:]...)
	w.data, w.count = w.data[:0], 0
	return buf, nil
}
