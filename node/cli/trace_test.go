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

func TestTraceEndsWithItsJob(t *testing.T) {
	const id = "0123456789abcdef0123456789abcdef"
	inFlight := web.SpanList{Found: id, Spans: []web.Span{{Trace: id, ID: "0123456789abcdef", Name: "clicks", Children: 1}}}
	for name, c := range map[string]struct {
		traced      web.SpanList
		flag        string
		out, errOut string
	}{
		"no record":         {web.SpanList{}, "--next", "", "before its sources emitted a matching record"},
		"in flight":         {inFlight, "--next", "clicks, subtask 1", "before the trace was complete"},
		"in flight as JSON": {inFlight, "--json", `"clicks"`, "before the trace was complete"},
	} {
		t.Run(name, func(t *testing.T) {
			f := newFake()
			f.traced = &c.traced
			f.tell("cancel copy-3") // the fake still lists it as running
			code, out, errOut := node(t, nil, "trace", "copy-3", c.flag, "--node", f.serve(t))
			if code != 1 || !strings.Contains(out, c.out) || !strings.Contains(errOut, "job copy-3 ended as CANCELLED "+c.errOut) {
				t.Errorf("status %d\n%s%s", code, out, errOut)
			}
		})
	}
}
