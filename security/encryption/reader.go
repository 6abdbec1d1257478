package encryption

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"io"
	"slices"
	"sync"

	"github.com/weirstream/weir/checkpoint"
)

// Decrypt implements checkpoint.Cipher.
func (k *Keys) Decrypt(blob io.ReaderAt, size int64) (*io.SectionReader, error) {
	head := make([]byte, min(size, headerSize+preambleSize))
	if err := readFull(blob, head, 0); err != nil {
		return nil, err
	}
	if !bytes.HasPrefix(head, []byte(checkpoint.EncryptedMagic)) {
		return nil, checkpoint.ErrUnencrypted
	}
	r := &reader{blob: blob, stored: size - headerSize}
	r.count = (r.stored + segmentSize - 1) / segmentSize
	plain := r.stored - preambleSize - r.count*tagSize
	if plain < 0 || k.EncryptedSize(plain) != size {
		return nil, fmt.Errorf("%w: an encrypted file cannot have %d bytes", checkpoint.ErrDamaged, size)
	}
	id, ok := parseHeader(head)
	if !ok || head[headerSize] != preambleSize {
		return nil, fmt.Errorf("%w: its encryption header was changed", checkpoint.ErrDamaged)
	}
	key, err := k.find(id)
	if err != nil {
		return nil, err
	}
	if r.segments, err = newSegments(key, head); err == nil && plain == 0 { // no read would authenticate it
		_, err = r.read(nil, 0, 0, 0)
	}
	if err != nil {
		return nil, err
	}
	return io.NewSectionReader(r, 0, plain), nil
}

func readFull(blob io.ReaderAt, into []byte, offset int64) error {
	n, err := blob.ReadAt(into, offset)
	switch {
	case n == len(into):
		return nil
	case err == nil, err == io.EOF:
		return fmt.Errorf("%w: it ends after %d bytes", checkpoint.ErrDamaged, offset+int64(n))
	}
	return err
}

// reader decrypts any range of a blob. The SectionReader around it keeps reads within the plaintext.
type reader struct {
	segments
	blob   io.ReaderAt
	stored int64 // bytes after the header
	count  int64 // segments
}

// maxFetch is the most segments that one request to the store fetches, 8 MiB.
const maxFetch = 256

var buffers = sync.Pool{New: func() any { return new([]byte) }}

func (r *reader) ReadAt(into []byte, offset int64) (n int, err error) {
	last := (preambleSize + offset + int64(len(into)) - 1) / plainSize
	for n < len(into) && err == nil {
		at := offset + int64(n)
		first := (preambleSize + at) / plainSize
		var got int
		got, err = r.read(into[n:], at-max(0, first*plainSize-preambleSize), first, min(last, first+maxFetch-1))
		n += got
	}
	return n, err
}

// read copies the plaintext of the segments first to last, without its first skip bytes.
func (r *reader) read(into []byte, skip, first, last int64) (n int, err error) {
	start := func(segment int64) int64 { return min(max(segment*segmentSize, preambleSize), r.stored) }
	buffer := buffers.Get().(*[]byte)
	defer buffers.Put(buffer)
	size := int(start(last+1) - start(first))
	*buffer = slices.Grow((*buffer)[:0], size)[:size]
	if err := readFull(r.blob, *buffer, headerSize+start(first)); err != nil {
		return 0, err
	}
	nonce := append(make([]byte, 0, nonceSize), r.noncePrefix...)[:nonceSize]
	for i := first; i <= last; i, skip = i+1, 0 {
		if binary.BigEndian.PutUint32(nonce[prefixSize:], uint32(i)); i == r.count-1 {
			nonce[nonceSize-1] = 1
		}
		sealed := (*buffer)[start(i)-start(first) : start(i+1)-start(first)]
		plain, err := r.Open(sealed[:0], nonce, sealed, nil)
		if err != nil {
			return n, fmt.Errorf("%w: the encrypted segment at byte %d was changed, moved or cut off", checkpoint.ErrDamaged, headerSize+start(i))
		}
		n += copy(into[n:], plain[skip:])
	}
	return n, nil
}
