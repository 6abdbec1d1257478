package pipeline

import (
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"text/tabwriter"

	"github.com/weirstream/weir/internal/secretref"
)

// Check connects to the source and the sink, and prints the selected tables with their targets and types, and warnings about the file. It
// changes nothing. Its error lists what would make the job fail or stop a table at its start, with the statements that fix it.
func (p *Pipeline) Check(ctx context.Context, out io.Writer) error {
	d, err := p.define(secretref.Resolve)
	if err != nil {
		return err
	}
	warn := func(warnings []string) {
		for _, warning := range warnings {
			fmt.Fprintln(out, "warning:", warning)
		}
	}
	warn(p.Ignored())
	plan, err := d.describeSource(ctx)
	if err != nil {
		return err
	}
	problems, w := plan.Problems, tabwriter.NewWriter(out, 0, 0, 2, ' ', 0)
	var ids []string
	var mapped []*mappedTable
	for _, s := range plan.Tables {
		ids = append(ids, d.tableID(s.TableName))
		t, err := d.tableOf(s, nil)
		if err != nil {
			problems = append(problems, err)
			continue
		}
		mapped = append(mapped, t)
		for _, target := range t.Targets {
			state, err := d.sink.describe(ctx, target)
			if err != nil { // the other tables would repeat it
				return errors.Join(append(problems, err, w.Flush())...)
			}
			fmt.Fprintf(w, "%s -> %s (%s)\n", t.Source, target, state)
		}
		for i, c := range t.Columns {
			at, declared := i, "computed"
			if t.transform != nil {
				at = sourceColumn(t.transform.outputs[i], len(s.Columns))
			}
			if at >= 0 {
				declared = s.Columns[at].Type
			}
			fmt.Fprintf(w, "  %s\t%s\t%s", c.Name, declared, c.Type)
			if slices.Contains(t.Key, i) {
				fmt.Fprint(w, ", key")
			}
			fmt.Fprintln(w)
		}
	}
	if len(plan.Tables) == 0 && len(problems) == 0 {
		problems = append(problems, errors.New(`'tables' selects no table; dots separate the parts of a name, and \. matches any character`))
	}
	problems = append(problems, w.Flush())
	warn(slices.Concat(plan.Warnings, d.unmatchedRules(ids), sharedKeys(mapped)))
	return errors.Join(problems...)
}
