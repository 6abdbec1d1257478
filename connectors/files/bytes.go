package files

import (
	"fmt"

	"github.com/weirstream/weir/connectors"
	"github.com/weirstream/weir/connectors/format"
)

// BytesSink returns a sink for records that are already encoded. Each is appended unchanged, including any line ending.
// ext is the extension of the part files. Otherwise it behaves like JSONSink.
func BytesSink(dir, ext string, opts ...SinkOption) connectors.Sink[[]byte] {
	return newSink(dir, ext, func(o *sinkOptions) (encoder[[]byte], error) {
		return compressed(encoder[[]byte]{start: func() (partEncoder[[]byte], error) {
			encode, err := format.Raw().Encoder()
			return partEncoder[[]byte]{encode: encode}, err
		}}, o)
	}, opts)
}

// Encoding describes a file format for EncodedSink.
type Encoding[T any] struct {
	// Ext is the extension of part files, and Header is written at the start of each.
	Ext    string
	Header []byte
	// Whole means that a part cannot be continued after a checkpoint, because it has a footer.
	Whole bool
	// Start returns the functions for one open part. encode appends a record to buf, or buffers it. flush appends all
	// buffered records and the footer; the next record may start another part. flush is nil for text formats, the only
	// ones that support Compress.
	Start func() (encode format.Encoder[T], flush func(buf []byte) ([]byte, error), err error)
}

// EncodedSink returns a sink that writes a custom file format. Otherwise it behaves like JSONSink.
func EncodedSink[T any](dir string, e Encoding[T], opts ...SinkOption) connectors.Sink[T] {
	return newSink(dir, e.Ext, func(o *sinkOptions) (encoder[T], error) {
		_, flush, err := e.Start()
		if err == nil && flush != nil && o.compression != "" {
			err = fmt.Errorf("%s files cannot be compressed as a whole", e.Ext)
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
