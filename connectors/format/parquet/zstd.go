package parquet

import (
	"sync"

	"github.com/klauspost/compress/zstd"
	"github.com/parquet-go/parquet-go"
	"github.com/parquet-go/parquet-go/compress"
)

// fastZstd compresses at level 1. The library's codec can do that too, but then leaves text without repeats, such as hashes,
// uncompressed.
type fastZstd struct{ compress.Codec }

func newFastZstd() compress.Codec { return fastZstd{&parquet.Zstd} }

// zstdWindow covers a page.
const zstdWindow = 512 << 10

// zstdEncoders has idle encoders, since all writers of a process share them.
var zstdEncoders = sync.Pool{New: func() any {
	e, _ := zstd.NewWriter(nil, zstd.WithEncoderLevel(zstd.SpeedFastest), zstd.WithAllLitEntropyCompression(true), // the options are valid
		zstd.WithWindowSize(zstdWindow), zstd.WithEncoderConcurrency(1), zstd.WithZeroFrames(true), zstd.WithEncoderCRC(false))
	return e
}}

func (fastZstd) Encode(dst, src []byte) ([]byte, error) {
	e := zstdEncoders.Get().(*zstd.Encoder)
	defer zstdEncoders.Put(e)
	return e.EncodeAll(src, dst[:0]), nil
}
