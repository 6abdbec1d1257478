package flow

import (
	"strings"
	"testing"
)

func TestParseTraceParent(t *testing.T) {
	const trace, span = "000102030405060708090a0b0c0d0e0f", "a0a1a2a3a4a5a6a7"
	for text, want := range map[string]bool{
		"00-T-S-01": true, "00-T-S-03": true, "01-T-S-01-more": true, "00-T-S-00": false, "00-T-S-01-more": false, "ff-T-S-01": false,
		"00-T-0000000000000000-01": false, "00-T-S-x1": false, "00_T-S-01": false, "00-T-S": false, "": false,
	} {
		got, ok := ParseTraceParent(strings.NewReplacer("T", trace, "S", span).Replace(text))
		if ok != want || ok && (got.ID.String() != trace || got.Span.String() != span) {
			t.Errorf("%s: %v, %t", text, got, ok)
		}
	}
}
