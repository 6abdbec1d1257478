package cli

import (
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/web"
)

func whyCommand() *cobra.Command {
	c := &cobra.Command{
		Use: "why JOB", Short: "Say why a job gives no result, and what holds it back", Args: takes(1, 1), ValidArgsFunction: completeJobs(anyJob),
		Long: "Say what holds a job back: a vertex at its limit, or an input that event time waits for, since when, and what would release it.",
	}
	return clusterCommand(c, groupJobs, func(s *session, args []string) error {
		j, err := s.job(args[0], anyJob)
		if err != nil {
			return err
		}
		d, err := s.Diagnosis(s.ctx, j.ID)
		if err != nil {
			return err
		}
		return s.print(d, func() string { return whyText(&d) })
	})
}

// whyText is the diagnosis for a terminal.
func whyText(d *web.Diagnosis) string {
	var b strings.Builder
	fmt.Fprintln(&b, strings.TrimSpace(d.Answer.Subject+" "+d.Answer.Text))
	if d.Answer.More != "" {
		fmt.Fprintln(&b, d.Answer.More)
	}
	told := map[string]bool{}
	for _, w := range d.Waits {
		fmt.Fprintf(&b, "\n%s (%s): ", w.Step, w.Kind)
		if w.Next == nil {
			fmt.Fprintln(&b, "no result waits in it")
		} else {
			fmt.Fprintf(&b, "the next result is due at %s, and event time is at %s\n", timeText(*w.Next), timeText(w.EventTime))
		}
		h := w.Holder
		if h == nil {
			continue
		}
		source := fmt.Sprintf("%s, subtask %d on %s", h.Name, h.Subtask, h.TaskManager)
		if h.Split != "" {
			source = fmt.Sprintf("split %s of %s", h.Split, source)
		}
		fmt.Fprintf(&b, "  held back by %s: it %s\n", source, h.Why)
		if told[h.Name+h.Split] {
			continue
		}
		told[h.Name+h.Split] = true
		fmt.Fprintln(&b, "  what would release it:")
		for _, r := range h.Release {
			fmt.Fprintln(&b, "  - "+strings.ReplaceAll(strings.ReplaceAll(r, "\n", "\n    "), "\t", "    "))
		}
	}
	return b.String()
}

func timeText(t flow.Time) string {
	if text := watermark(t); text != "" {
		return text
	}
	return "its beginning"
}
