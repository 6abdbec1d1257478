package postgres

import "testing"

// The normal form of jsonb is stable, and equals and contains its source.
func FuzzDocument(f *testing.F) {
	for _, seed := range []string{`{"b":1e2, "a":[null,-0.0,"\ud83d\ude00\n"], "b":{}}`, `"\ud800"`, `"\\ufffd"`, ` 1 `, `[`, ``} {
		f.Add(seed)
	}
	f.Fuzz(func(t *testing.T, source string) {
		d, err := readDocument(source, jsonbKind)
		if err != nil {
			return
		}
		again, err := readDocument(d.value(false).(string), jsonbKind)
		if err != nil || again.value(false) != d.value(false) || again.key() != d.key() || !again.contains(d) {
			t.Errorf("%q becomes %q, and then %q, %v", source, d.value(false), again.value(false), err)
		}
	})
}
