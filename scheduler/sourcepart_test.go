package scheduler

import (
	"encoding/json"
	"fmt"
	"hash/crc64"
	"reflect"
	"testing"

	"github.com/weirstream/weir/connectors"
	"github.com/weirstream/weir/flow"
)

func TestLargeSourcePartsAreCompressed(t *testing.T) {
	table := crc64.MakeTable(crc64.ECMA)
	for _, n := range []int{10, 20_000} {
		part := SourcePart{Enumerator: []byte{3, 0}}
		for i := range n {
			name := fmt.Sprintf("/mnt/share/orders/incoming/order-%d.csv", i)
			state := crc64.New(table)
			_, _ = state.Write([]byte(name))
			part.Splits = append(part.Splits, connectors.Split{ID: name + ":0-512", State: state.Sum([]byte(name)), Watermark: flow.MinTime})
		}
		b, err := EncodeSourcePart(part)
		var got SourcePart
		if err != nil || DecodeSourcePart(b, &got) != nil || !reflect.DeepEqual(got, part) {
			t.Fatalf("%d splits do not come back: %v", n, err)
		}
		if small := n == 10; json.Valid(b) != small || !small && len(b) > 40*n {
			t.Errorf("%d splits take %d bytes; as JSON: %v", n, len(b), json.Valid(b))
		}
		if DecodeSourcePart(b[:len(b)-1], &got) == nil {
			t.Errorf("%d splits: a truncated part is accepted", n)
		}
	}
}
