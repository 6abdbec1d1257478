package cli

import (
	"slices"
	"strings"
	"testing"

	"github.com/weirstream/weir/web"
)

func TestTraceFitsTheTerminal(t *testing.T) {
	text := stepText(&web.Span{Name: "x", Out: strings.Repeat(`"größe":1,`, 20) + strings.Repeat("y", 200)}, &web.Span{}, 0)
	broken := hangingLines(text, 80)
	tooLong := func(line string) bool { return len([]rune(line)) > 80 }
	bare := strings.NewReplacer(" ", "", "\n", "").Replace
	if slices.ContainsFunc(strings.Split(broken, "\n"), tooLong) || bare(broken) != bare(text) || hangingLines(text, 0) != text {
		t.Error(broken)
	}
}
