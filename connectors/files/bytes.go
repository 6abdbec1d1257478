package files

import (
	"fmt"

	"github.com/weirstream/weir/connectors"
	"github.com/weirstream/weir/connectors/format"
)

// BytesSink writes records that are encoded already: each is appended as it is, with its line end if it has one. ext is how the parts'
// names end. Otherwise it is as JSONSink.
func BytesSink(dir, ext string, opts ...SinkOption) connectors.Sink[[]byte] {
	return newSink(dir, ext, func(o *sinkOptions) (encoder[[]byte], error) {
		return compressed(encoder[[]byte]{start: func() (partEncoder[[]byte], error) {
			encode, err := format.Raw().Encoder()
			return partEncoder[[]byte]{encode: encode}, err
		}}, o)
	}, opts)
}

// Encoding is a kind of file for EncodedSink.
type Encoding[T any] struct {
	// Ext ends the names of parts, and Header begins each part.
	Ext    string
	Header []byte
	// Whole says that a part cannot be written on after a checkpoint, since it has a footer.
	Whole bool
	// Start makes the functions of one open part. encode appends a record to buf, or keeps it. flush appends all that was kept, and
	// the footer; the next record may begin another part. flush is nil for text, which alone takes Compress.
	Start func() (encode format.Encoder[T], flush func(buf []byte) ([]byte, error), err error)
}

// EncodedSink writes files of one's own kind. Otherwise it is as JSONSink.
func EncodedSink[T any](dir string, e Encoding[T], opts ...SinkOption) connectors.Sink[T] {
	return newSink(dir, e.Ext, func(o *sinkOptions) (encoder[T], error) {
		_, flush, err := e.Start()
		if err == nil && flush != nil && o.compression != "" {
			err = fmt.Errorf("%s files are not compressed as a whole", e.Ext)
		}
		if err != nil {
			return encoder[T]{}, err
		}
		return compressed(encoder[T]{header: e.Header, whole: e.Whole, start: func() (partEncoder[T], error) {
			encode, flush, err := e.Start()
			return partEncoder[T]{encode: encode, flush: flush}, err
		}}, o)
	}, opts)
}
