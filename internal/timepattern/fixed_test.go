package timepattern

import (
	"math/rand/v2"
	"testing"
	"time"
)

func TestLayoutEqualsGeneralCode(t *testing.T) {
	r, layouts := rand.New(rand.NewPCG(1, 2)), 0
	parts := []string{"yyyy", "MM", "dd", "HH", "mm", "ss", "SSS", "-", " ", ":", ".", ",", "+", "'T'", "'1'", "' -'", "\t", "[", "M"}
	for range 6000 {
		text := ""
		for range 1 + r.IntN(7) {
			text += parts[r.IntN(len(parts))]
		}
		p := MustCompile(text, Dialect(r.IntN(3)))
		if p.layout == nil {
			continue
		}
		layouts++
		general := *p
		general.layout = nil
		for range 20 {
			at := time.Unix(r.Int64N(4e11)-1e11, r.Int64N(1e9)).In(time.FixedZone("", r.IntN(7200)))
			shown := []byte(general.Format(at))
			if got := p.Format(at); got != string(shown) {
				t.Fatalf("%q shows %v as %q, want %q", text, at, got, shown)
			}
			if r.IntN(2) == 0 {
				shown[r.IntN(len(shown))] = "0123469 -"[r.IntN(9)]
			}
			shown = append(shown, []string{"", "", ".5", "1", " "}[r.IntN(5)]...)
			got, gotOK := p.Parse(string(shown), nil)
			if want, ok := general.Parse(string(shown), nil); gotOK != ok || ok && !got.Clock.Equal(want.Clock) {
				t.Fatalf("%q in dialect %d reads %q as %v, %v; want %v, %v", text, p.dialect, shown, got, gotOK, want, ok)
			}
		}
	}
	if layouts < 1000 {
		t.Errorf("only %d patterns have a layout", layouts)
	}
}
