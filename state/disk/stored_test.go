package disk

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"
	"testing"

	"github.com/weirstream/weir/internal/fields"
	"github.com/weirstream/weir/state"
	"github.com/weirstream/weir/state/disk/internal/packing"
)

// FuzzStoredRuns reads good pages with any directory, and with any index whose checksum is right. That ends in entries or in ErrDamaged.
func FuzzStoredRuns(f *testing.F) {
	w := newRunWriter(layout{page: 64, filter: true})
	for i := range 50 {
		w.add(fmt.Appendf(nil, "key %02d", i), version{kindValue, byte(i)})
	}
	r, pages := w.finish()
	index := r.appendIndex(nil)
	size := int64(len(pages))
	at := packing.Extent{Data: packing.Range{Size: size}, Index: packing.Range{Offset: size, Size: int64(len(index))}}
	f.Add(appendExtent(appendSpan(nil, nil, 1), &at), index[:len(index)-crc32.Size], []byte("key 2"), false)
	f.Add(fields.AppendInts(nil, 0, 1, 0, 0, len(pages), len(index)), index[:len(index)-crc32.Size], []byte("key 2"), true)
	f.Fuzz(func(t *testing.T, directory, index, from []byte, format1 bool) {
		file := binary.LittleEndian.AppendUint32(append(bytes.Clone(pages), index...), crc32.Checksum(index, castagnoli))
		scan, err := openStored(state.StoredRuns{Directory: directory, Format1: format1, Files: []state.RunFile{{Size: int64(len(file)), Reader: bytes.NewReader(file)}}})
		if err == nil {
			err = scan(from, nil, func(_, _ []byte) error { return nil })
		}
		if err != nil && !errors.Is(err, state.ErrDamaged) {
			t.Error(err)
		}
	})
}
