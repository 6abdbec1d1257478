package protobuf

import (
	"bufio"
	"encoding/binary"
	"errors"
	"fmt"
	"io"

	"github.com/weirstream/weir/connectors/format"
)

// MaxMessage is the size limit of a message in a file, in bytes. A larger length is treated as damage.
const MaxMessage = 64 << 20

var errCut = errors.New("the message is cut short")

func appendLength(buf []byte, n int) []byte { return binary.AppendUvarint(buf, uint64(n)) }

func readLength(buf []byte) (n int, rest []byte, err error) {
	v, size := binary.Uvarint(buf)
	if size <= 0 || v > 1<<31 {
		return 0, nil, errCut
	}
	return int(v), buf[size:], nil
}

// Delimited makes an encoder that writes the length of each message before it, as Java's writeDelimitedTo and Go's protodelim do.
func Delimited[T any](f format.Format[T]) (format.Encoder[T], error) {
	encode, err := f.Encoder()
	var message []byte
	return func(buf []byte, v *T) ([]byte, error) {
		if message, err = encode(message[:0], v); err != nil {
			return buf, err
		}
		return append(appendLength(buf, len(message)), message...), nil
	}, err
}

// Reader reads the messages of a file one after another.
type Reader[T any] struct {
	in     *bufio.Reader
	decode format.Decoder[T]
	data   []byte
	read   int64
	bytes  int64
}

// NewReader returns a reader whose input must start at a message.
func NewReader[T any](in io.Reader, f format.Format[T]) (*Reader[T], error) {
	decode, err := f.Decoder()
	return &Reader[T]{in: bufio.NewReaderSize(in, 64<<10), decode: decode}, err
}

// Count returns the number of messages read.
func (r *Reader[T]) Count() int64 { return r.read }

// BytesRead returns the size of the messages that Next has read.
func (r *Reader[T]) BytesRead() int64 { return r.bytes }

// BadMessage is the error of a message that cannot be decoded. Reading can continue after it. Data is valid until the next call.
type BadMessage struct {
	Data []byte
	Err  error
}

func (b *BadMessage) Error() string { return b.Err.Error() }
func (b *BadMessage) Unwrap() error { return b.Err }

// Next reads a message into *v, which must be zero. It returns io.EOF at the end. Only a *BadMessage lets reading continue.
func (r *Reader[T]) Next(v *T) error {
	if err := r.next(); err != nil {
		return err
	}
	r.bytes += int64(len(r.data))
	if _, err := r.decode(r.data, v); err != nil {
		return &BadMessage{r.data, err}
	}
	return nil
}

// Skip skips the next n messages without decoding them.
func (r *Reader[T]) Skip(n int64) error {
	for range n {
		if err := r.next(); err != nil {
			return err
		}
	}
	return nil
}

func (r *Reader[T]) next() error {
	n, err := binary.ReadUvarint(r.in)
	if err != nil {
		if errors.Is(err, io.ErrUnexpectedEOF) {
			return errCut
		}
		return err
	}
	if n > MaxMessage {
		return fmt.Errorf("a message of %d bytes is announced, more than %d: the file is not length-delimited, or it is damaged", n, MaxMessage)
	}
	r.data = r.data[:0]
	for len(r.data) < int(n) { // piece by piece, so that a wrong length takes no memory
		piece := min(int(n)-len(r.data), 1<<20)
		start := len(r.data)
		r.data = append(r.data, make([]byte, piece)...)
		if _, err := io.ReadFull(r.in, r.data[start:]); err != nil {
			return errCut
		}
	}
	r.read++
	return nil
}
