package rowbinary

import (
	"strings"
	"testing"
	"time"
)

func TestRefusals(t *testing.T) {
	gap := wallClock(time.Date(2024, 3, 31, 2, 30, 0, 0, time.UTC))
	for _, c := range []struct {
		declared string
		value    any
		want     string
	}{
		{"UInt8", 256, "out of range"}, {"UInt64", -1, "out of range"}, {"Int64", uint64(1 << 63), "out of range"}, {"Bool", 2, "out of range"},
		{"Int32", 1.5, "rounded"}, {"Decimal(4, 2)", "0.001", "rounded"}, {"Decimal(4, 2)", -100, "out of range"}, {"Int8", "x", "another type"},
		{"Float32", 1e39, "out of range"}, {"String", nil, "not Nullable"}, {"Array(Int8)", []any{nil}, "not Nullable"},
		{"FixedString(1)", "ab", "no such value"}, {"Enum8('a' = 1)", "b", "no such value"}, {"UUID", "1", "no such value"},
		{"IPv4", "::1", "no such value"}, {"Date", time.Time{}, "from 1970-01-01 to 2149-06-06"}, {"DateTime('Europe/Berlin')", gap, "skip it"},
		{"DateTime64(9)", time.Date(2263, 1, 1, 0, 0, 0, 0, time.UTC), "out of range"}, {"Tuple(Int8, Int8)", []int{1}, "another type"},
		{"Map(Int8, Int8)", []int{1, 2}, "another type"}, {"Dynamic", 1, "not supported"},
	} {
		parsed, err := Parse(c.declared, time.UTC)
		if err == nil {
			_, err = parsed.Append(nil, c.value)
		}
		if err == nil || !strings.Contains(err.Error(), c.want) {
			t.Errorf("%v as %s: %v", c.value, c.declared, err)
		}
	}
}

func FuzzParse(f *testing.F) {
	for _, text := range []string{"Map(String, Array(Nullable(Decimal(9, 2))))", `Enum8('\'' = 1)`, "Tuple(`a b` DateTime64(3, 'UTC'))"} {
		f.Add(text, "1")
	}
	f.Fuzz(func(t *testing.T, text, value string) {
		parsed, err := Parse(text, time.UTC)
		if err != nil {
			return
		}
		if encoded, err := parsed.Append(nil, value); len(parsed.AppendZero(nil)) == 0 || err == nil && len(encoded) == 0 {
			t.Errorf("%s has a value of no bytes", text)
		}
	})
}
