package connector

import (
	"bytes"
	"math/rand/v2"
	"testing"

	"github.com/weirstream/weir/sql/column"
)

func TestEncodedPartsDoNotOverlap(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	var want, got [][]byte
	e := partEncoder{encode: func(buf []byte, _ *column.Batch, i int) ([]byte, error) { return append(buf, want[i]...), nil }}
	for i := range 2000 {
		want = append(want, bytes.Repeat([]byte{byte(i)}, random.IntN(1<<random.IntN(15))))
		part, err := e.bytes(&column.Batch{}, i)
		if err != nil || cap(part) != len(part) {
			t.Fatalf("part %d has %d bytes of %d: %v", i, len(part), cap(part), err)
		}
		got = append(got, part)
	}
	for i := range got {
		if !bytes.Equal(got[i], want[i]) {
			t.Fatalf("part %d was overwritten", i)
		}
	}
}
