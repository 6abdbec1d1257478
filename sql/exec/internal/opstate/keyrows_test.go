package opstate

import (
	"reflect"
	"testing"

	"github.com/weirstream/weir/flow"
)

func TestKeyRowsCodec(t *testing.T) {
	c := KeyRowsCodec("")
	if released := "\x04\x02a\x02b"; string(c.Encode(nil, &KeyRows{Rows: []string{"a", "b"}})) != released {
		t.Error("rows without a time to live are written in another way than before")
	}
	for _, want := range []KeyRows{
		{},
		{Rows: []string{"a", "b"}},
		{Rows: []string{"a"}, LastAccess: 7},
		{Rows: []string{"a", "b"}, LastAccess: 7, stamps: []flow.Time{3, 7}},
	} {
		var got KeyRows
		if rest, err := c.Read(c.Encode(nil, &want), &got); err != nil || len(rest) > 0 || !reflect.DeepEqual(got, want) {
			t.Errorf("%v came back as %v: %v", want, got, err)
		}
	}
}
