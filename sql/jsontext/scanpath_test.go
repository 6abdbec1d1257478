package jsontext

import (
	"fmt"
	"reflect"
	"strings"
	"testing"
)

func FuzzScanEqualsTree(f *testing.F) {
	for _, text := range []string{
		store, `{"a":{"b":1},"a":{"c":2}}`, `{"a":1,"a":{"b":[0,"x\n"]}}`, `{"\u0061":{"b":null}}`, `{"a":{"b":1},"c":tru}`, `{"a":{"b":1}} x`,
		`[{"a":1},[1,2]]`, `{"a":{"b":"` + "\xff" + `"}}`, `"a"`, `{"a":{"b":1}`, `{"a":{"b":1,}}`, `{"a":[}`,
		`{"a":{"b":1},"c":` + strings.Repeat("[", 10_000) + strings.Repeat("]", 10_000) + "}",
	} {
		for _, path := range []string{"$.a", "$.a.b", "lax $.a.b[1]", "$[1][0]", "$[0].a", "$[-1]", "$.store.book[1].price", "$['a b']", "$"} {
			f.Add(text, path)
		}
	}
	f.Fuzz(func(t *testing.T, text, path string) {
		p, err := ParsePath(path)
		if err != nil || !p.scans {
			return
		}
		got, gotErr := p.Value(text, p.Scan(text))
		gotText, gotOK := p.Text(text, p.Scan(text))
		var set PathSet
		var alone []Found
		for _, path := range []string{"$.a.b", path, "$.a", "$..a", "$[0]", "$.a.b[1]", path} {
			other, _ := ParsePath(path)
			set.Add(other)
			alone = append(alone, other.Scan(text))
		}
		together := make([]Found, set.Len())
		if set.Scan(text, together); !reflect.DeepEqual(together, alone) {
			t.Errorf("%s in %.99s: together %v, alone %v", path, text, together, alone)
		}
		if want, ok := ScalarText(got); gotText != want || gotOK != ok {
			t.Errorf("%s in %.99s is the text %q, %v; want %q, %v", path, text, gotText, gotOK, want, ok)
		}
		if want, err := p.findInTree(text); !reflect.DeepEqual(got, want) || fmt.Sprint(gotErr) != fmt.Sprint(err) {
			t.Errorf("%s in %.99s: %v, %v; want %v, %v", path, text, got, gotErr, want, err)
		}
	})
}
