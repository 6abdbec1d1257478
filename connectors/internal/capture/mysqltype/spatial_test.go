package mysqltype

import (
	"encoding/hex"
	"encoding/json"
	"testing"
)

func FuzzSpatialText(f *testing.F) {
	for stored, want := range map[string]string{
		"e61000000101000000000000000000f03f0000000000000440": `{"coordinates":[1,2.5],"type":"Point","srid":4326}`,
		"0000000000000000013ff00000000000004004000000000000": `{"coordinates":[1,2.5],"type":"Point","srid":0}`,
		"00000000010700000000000000":                         `{"geometries":[],"type":"GeometryCollection","srid":0}`,
		"000000000102000000ffffffff":                         "",
	} {
		b, _ := hex.DecodeString(stored)
		if got, err := SpatialText(string(b)); got != want {
			f.Errorf("%s: got %s, %v; want %s", stored, got, err, want)
		}
		f.Add(string(b))
	}
	f.Fuzz(func(t *testing.T, stored string) {
		if text, err := SpatialText(stored); err == nil && !json.Valid([]byte(text)) {
			t.Errorf("%x gives %s", stored, text)
		}
	})
}
