package postgres

import (
	"testing"

	"github.com/weirstream/weir/connectors/internal/capture"
)

func FuzzLogMessages(f *testing.F) {
	f.Add([]byte("s\x00t\x00d\x00\x01\x01id\x00\x00\x00\x00\x17\xff\xff\xff\xff\x00\x02t\x00\x00\x00\x017u"))
	f.Fuzz(func(t *testing.T, b []byte) {
		m := message{b: b}
		if row := m.tuple(tuplePlaces([]string{"id", "no\x00name"}, m.description().names), new(capture.RowSlab)); len(row) != 2 ||
			row[1] != capture.Omitted {
			t.Errorf("%v", row)
		}
	})
}
