package cli

import (
	"strings"
	"testing"
	"time"

	"github.com/spf13/cobra"

	"github.com/weirstream/weir/web"
)

// TestTablesFit: what is printed on a terminal is no wider than that.
func TestTablesFit(t *testing.T) {
	table := newTable("Job", "Parameter", "Default", "")
	table.AppendRow([]any{"auction", "output", "out/auction", strings.Repeat("a long description ", 12)})
	for _, width := range []int{60, 80, 120} {
		for line := range strings.Lines(table.fit(width)) {
			if w := widthOf(line); w > width {
				t.Errorf("%d columns on a terminal of %d: %s", w, width, line)
			}
		}
	}
	if !strings.Contains(table.fit(80), "description") {
		t.Error("the text is gone")
	}
}

func TestNamesWrapBeforeColumnsAreHidden(t *testing.T) {
	const slot = "a:1/m/tm/slot/sql-0123abcd.0"
	drawn := actorTable([]web.Actor{
		{PID: slot, Kind: "slot", Name: "sql-0123abcd.0", State: "RUNNING"},
		{PID: slot + "/12.0#1", Parent: slot, Kind: "subtask", State: "RUNNING", Name: strings.Repeat("join of 注文 and ", 9) + "\x1b[2J end"},
	}, time.Time{}, 80)
	for _, want := range []string{"sql-0123abcd.0/12.0#1", "RUNNING", "Mailbox", `\x1b[2J`, "end"} {
		if !strings.Contains(drawn, want) {
			t.Errorf("%q is missing:\n%s", want, drawn)
		}
	}
	expectWidth(t, drawn, 80)
}

func expectWidth(t *testing.T, drawn string, width int) {
	t.Helper()
	for line := range strings.Lines(drawn) {
		if widthOf(line) > width {
			t.Errorf("wider than %d columns: %s", width, line)
		}
	}
}

func TestHelpFits(t *testing.T) {
	var check func(c *cobra.Command)
	check = func(c *cobra.Command) {
		flags := "Flags:\n" + c.LocalFlags().FlagUsages()
		expectWidth(t, wrapHelp(flags, 80), 80)
		help := c.Long + "\n\n" + c.UsageString()
		if got := wrapHelp(help, 80); strings.Join(strings.Fields(got), "") != strings.Join(strings.Fields(help), "") {
			t.Errorf("the help of %s has changed:\n%s", c.Name(), got)
		}
		for _, sub := range c.Commands() {
			check(sub)
		}
	}
	check(command(nil, nil))
}
