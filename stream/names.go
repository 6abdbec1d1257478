package stream

import (
	"github.com/weirstream/weir/codec"
)

// These names are part of job fingerprints and operator UIDs. They must not change when the types are renamed.
func init() {
	codec.FixName[Whole]("github.com/weirstream/weir/stream.Whole")
	codec.FixName[Ranked[int]]("github.com/weirstream/weir/stream.Ranked")
}
