package table

import (
	"testing"

	"google.golang.org/protobuf/reflect/protoreflect"

	"github.com/weirstream/weir/connectors/internal/schemaformat"
)

func TestRemovedEnumValueKeepsItsName(t *testing.T) {
	withValue := func(value string) protoreflect.MessageDescriptor {
		m, err := mainMessage(&schemaformat.Schema{Text: `syntax = "proto3"; message M { E e = 1; } enum E { A = 0; ` + value + `; }`})
		if err != nil {
			t.Fatal(err)
		}
		return m
	}
	decode, err := decoderFor(withValue("B = 1"), withValue("C = 2"))
	if err != nil {
		t.Fatal(err)
	}
	var got map[string]any
	_, err = decode([]byte{1 << 3, 1}, &got)
	if err != nil || plainValue(got["e"]) != "B" {
		t.Errorf("got %v, %v; want the name B", got, err)
	}
}
