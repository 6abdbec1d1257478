package jobconfig

import (
	"maps"
	"slices"
	"testing"
	"time"
)

func TestTable(t *testing.T) {
	seen := map[string]bool{}
	for _, s := range All() {
		for _, key := range slices.Concat(s.AllKeys(), s.ClientKeys) {
			if seen[key] {
				t.Errorf("%s is declared twice", key)
			}
			seen[key] = true
		}
		if s.Type == "" || s.Ignored != (s.Scope == 0) || s.Refusal != "" && !s.Ignored {
			t.Errorf("%s needs a type, and either a scope or Ignored: %+v", s.Key, s)
		}
		if _, err := s.Choose(s.Default); s.Values != nil && s.Default != "" && err != nil {
			t.Error(err)
		}
		if _, err := DurationOf(map[string]string{s.Key: s.Default}, s.Key); s.Type == Duration && err != nil {
			t.Error(err)
		}
	}
}

func TestNormalize(t *testing.T) {
	type m = map[string]string
	for _, c := range []struct{ given, want m }{
		{nil, nil},
		{m{"state.backend": "RocksDB", "restart-strategy": "Fixed-Delay"}, m{StateBackend: "rocksdb", RestartStrategy: "fixed-delay"}},
		{m{StateBackend: "org.apache.flink.state.rocksdb.EmbeddedRocksDBStateBackendFactory"}, m{StateBackend: "pebble"}},
		{m{"state.backend": "filesystem"}, m{StateBackend: "heap"}},
		{m{"state.backend": "com.example.Factory"}, m{"state.backend": "com.example.Factory"}},
		{m{"state.backend": "rocksdb", StateBackend: "HashMap"}, m{"state.backend": "rocksdb", StateBackend: "HashMap"}},
		{m{"state.checkpoints.dir": "/A", "parallelism": "2"}, m{"state.checkpoints.dir": "/A", "parallelism": "2"}},
	} {
		before := maps.Clone(c.given)
		if got := Normalize(c.given); !maps.Equal(got, c.want) || !maps.Equal(c.given, before) {
			t.Errorf("%v: got %v, want %v; the argument is now %v", before, got, c.want, c.given)
		}
	}
}

func TestParseDuration(t *testing.T) {
	for text, want := range map[string]time.Duration{
		"0": 0, "500": 500 * time.Millisecond, "+5 s": 5 * time.Second, " 2 Mins ": 2 * time.Minute, "1h30m": 90 * time.Minute,
		"1.5 h": 90 * time.Minute, "P1DT0.5S": day + 500*time.Millisecond, "1500 µs": 1500 * time.Microsecond,
		"31536000001 ms": 365*day + time.Millisecond,

		"": -1, "-1": -1, "-1 s": -1, "s": -1, "5 moons": -1, "P": -1, "P1Y": -1, "1 s 2": -1, "1.2.3 s": -1,
		"9223372036854775807": -1, "106752 d": -1, "106751 d 106751 d": -1, "99999999999999999999 ns": -1,
	} {
		if got, err := ParseDuration(text); (err != nil) != (want < 0) || err == nil && got != want {
			t.Errorf("%q: got %v, %v; want %v", text, got, err, want)
		}
	}
}
