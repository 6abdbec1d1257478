package column

import (
	"bytes"
	"encoding/binary"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/weirstream/weir/operators"
)

// plainInts writes integers byte by byte, as the format is defined.
func plainInts(values []int64) []byte {
	low, width := slices.Min(values), 0
	for span := uint64(slices.Max(values) - low); span > 0; span >>= 8 {
		width++
	}
	buf := append(binary.AppendVarint(nil, low), byte(width))
	for _, v := range values {
		for k := range width {
			buf = append(buf, byte(uint64(v-low)>>(8*k)))
		}
	}
	return buf
}

// One batch takes all, so what is left of an earlier one would show. Damaged bytes must not panic.
func TestChannelCodecOverwritesItsBatch(t *testing.T) {
	random := rand.New(rand.NewPCG(3, 4))
	var got Batch
	for range 3000 {
		n, shift := 1+random.IntN(70), random.IntN(65)
		b := Batch{N: n, Columns: make([]Column, 3)}
		ints, texts := &b.Columns[random.IntN(2)*2], &b.Columns[1]
		for i := range n {
			ints.Ints = append(ints.Ints, int64(random.Uint64())>>shift)
			texts.Texts = append(texts.Texts, strings.Repeat(string(rune('a'+i%26)), random.IntN(1+shift*shift/8)))
		}
		if random.IntN(2) == 0 {
			texts.SetNull(random.IntN(n))
			b.Ops = slices.Repeat([]operators.Op{operators.Delete}, n)
		}
		if !bytes.Equal(appendInts(nil, ints.Ints, All(n)), plainInts(ints.Ints)) {
			t.Fatalf("the format of %v has changed", ints.Ints)
		}
		data, _ := ChannelCodec{}.Append(nil, &b)
		if rest, err := (ChannelCodec{}).Read(slices.Clip(data), &got); err != nil || len(rest) > 0 {
			t.Fatal(err, len(rest))
		}
		if again, _ := (Codec{}).Append(nil, &got); !bytes.Equal(again, data) || !slices.Equal(got.Columns[1].Texts, texts.Texts) {
			t.Fatalf("%+v is read as %+v", b, got)
		}
		data[random.IntN(len(data))] = byte(random.Uint32())
		_, _ = ChannelCodec{}.Read(data[:len(data)-random.IntN(3)], &got)
	}
}
