package cryptfile

import (
	"crypto/aes"
	"crypto/cipher"
	"crypto/rand"
	"encoding/binary"
	"fmt"
	"io"
	"sync"
	"sync/atomic"
)

// Sizes in bytes.
const (
	// stored is one page of the disk, so that a small read touches few.
	stored = 4096
	// plain leaves room for GCM's nonce and tag.
	plain = stored - 12 - 16
	// batch is the most blocks in one system call.
	batch = 64
)

type buffers struct {
	sealed   [batch * stored]byte
	block    [plain]byte
	position [8]byte
}

var pool = sync.Pool{New: func() any { return new(buffers) }}

func (b *buffers) positionOf(block int64) []byte {
	return binary.BigEndian.AppendUint64(b.position[:0], uint64(block))
}

// Content is the key and the end of one file. One goroutine at a time may append, while any number read.
type Content struct {
	aead cipher.AEAD
	end  atomic.Pointer[end]
}

// end is immutable. Its tail may share an array with later ones, which only append to it.
type end struct {
	blocks int64
	tail   []byte
}

func (e *end) size() int64 { return e.blocks*plain + int64(len(e.tail)) }

// New returns the content of an empty file.
func New() (*Content, error) {
	key := make([]byte, 32)
	_, _ = rand.Read(key) // never fails
	block, err := aes.NewCipher(key)
	if err != nil {
		return nil, err
	}
	c := new(Content)
	c.end.Store(new(end))
	c.aead, err = cipher.NewGCMWithRandomNonce(block) // a failed write may be repeated with other data
	return c, err
}

// Size returns the number of bytes that were appended.
func (c *Content) Size() int64 { return c.end.Load().size() }

// Locate returns the range of the file that holds a range of the content.
func Locate(offset, length int64) (storedOffset, storedLength int64) {
	first, last := offset/plain, (offset+length)/plain
	return first * stored, (last - first + 1) * stored
}

// WriteAt appends data to file. offset must be the current size. After an error nothing is appended.
func (c *Content) WriteAt(file io.WriterAt, data []byte, offset int64) (int, error) {
	e := *c.end.Load()
	if offset != e.size() {
		return 0, fmt.Errorf("cannot write at byte %d of an encrypted file of %d bytes: it can only be appended to", offset, e.size())
	}
	buf := pool.Get().(*buffers)
	defer pool.Put(buf)
	rest := data
	for len(e.tail)+len(rest) >= plain {
		first, sealed := e.blocks, buf.sealed[:0]
		for ; len(e.tail)+len(rest) >= plain && e.blocks < first+batch; e.blocks++ {
			block := rest[:plain-len(e.tail)]
			if rest = rest[len(block):]; len(e.tail) > 0 {
				block, e.tail = append(append(buf.block[:0], e.tail...), block...), nil
			}
			sealed = c.aead.Seal(sealed, nil, block, buf.positionOf(e.blocks))
		}
		if _, err := file.WriteAt(sealed, first*stored); err != nil {
			return 0, err
		}
	}
	e.tail = append(e.tail, rest...)
	c.end.Store(&e)
	return len(data), nil
}

// ReadAt reads from file as io.ReaderAt does. It returns no byte that has not been authenticated.
func (c *Content) ReadAt(file io.ReaderAt, into []byte, offset int64) (n int, err error) {
	e := c.end.Load()
	if offset < 0 {
		return 0, fmt.Errorf("cannot read at byte %d", offset)
	}
	buf := pool.Get().(*buffers)
	defer pool.Put(buf)
	for at := offset; n < len(into) && at < e.blocks*plain; {
		first, last := at/plain, (offset+int64(len(into))-1)/plain
		sealed := buf.sealed[:(min(last+1, e.blocks, first+batch)-first)*stored]
		if got, err := file.ReadAt(sealed, first*stored); got < len(sealed) {
			if err == io.EOF {
				err = io.ErrUnexpectedEOF
			}
			return n, err
		}
		for i := first; len(sealed) > 0; i, sealed = i+1, sealed[stored:] {
			block, err := c.aead.Open(buf.block[:0], nil, sealed[:stored], buf.positionOf(i))
			if err != nil {
				return n, fmt.Errorf("the encrypted block at byte %d was changed: check the disk", i*stored)
			}
			n += copy(into[n:], block[at-i*plain:])
			at = offset + int64(n)
		}
	}
	if at := offset + int64(n); n < len(into) && at < e.size() {
		n += copy(into[n:], e.tail[at-e.blocks*plain:])
	}
	if n < len(into) {
		return n, io.EOF
	}
	return n, nil
}
