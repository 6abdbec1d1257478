package state

import (
	"bytes"
	"crypto/sha256"
	"encoding/binary"
	"errors"
	"fmt"
	"strings"
	"testing"

	"github.com/weirstream/weir/codec"
)

// A type too long for the index evolves, because its file has the whole text.
func TestLongTypeEvolves(t *testing.T) {
	field := strings.Repeat("X", 2000)
	old, now := "w1:struct{"+field+" int8}", "elements1("+codec.Shorten("w1:struct{"+field+" int16}")+")"
	cutMark := fmt.Sprintf("...#%x", sha256.Sum256([]byte(old))) // by hand: this process must not know the old type
	file := func(format string, types []byte) *SnapshotFile {
		var s Snapshot
		var out bytes.Buffer
		s.AddBytes(Section{Operator: "op", Name: "list", Kind: Split, Format: format}, []byte{1, 0, 0, 0, 0xfe})
		if types != nil {
			s.AddBytes(typesSection, types)
		}
		s.WriteFile(&out)
		f, err := OpenSnapshot("file", bytes.NewReader(out.Bytes()), int64(out.Len()))
		if err != nil {
			t.Fatal(err)
		}
		return f
	}
	var got []byte
	read := func(types []byte) error {
		r := Restore{Files: []*SnapshotFile{file("elements1("+old[:1024-len(cutMark)]+cutMark+")", types)}}
		return r.All("op", "list", now, func(body []byte) error { got = body; return nil })
	}
	if err := read(append(binary.AppendUvarint(nil, uint64(len(old))), old...)); err != nil || !bytes.Equal(got, []byte{1, 0, 0, 0, 0xfe, 0xff}) {
		t.Errorf("%v, %v", got, err)
	}
	if err := read(nil); !errors.Is(err, ErrOtherType) {
		t.Errorf("without the whole text, as the first release wrote it: %v", err)
	}
	file(now, nil).Each("", typesSection.Name, nil, func(_ Section, body []byte) error { got = body; return nil })
	if !bytes.Contains(got, []byte(field+" int16}")) {
		t.Errorf("the whole text is not written: %q", got)
	}
}
