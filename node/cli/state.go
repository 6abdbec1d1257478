package cli

import (
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	"github.com/weirstream/weir/checkpoint/inspect"
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/web"
)

func init() { addClusterCommands(stateCommand) }

// stateCommand looks into the state of a job that goes on.
func stateCommand() *cobra.Command {
	var q web.StateQuery
	var now bool
	c := &cobra.Command{
		Use: "state JOB [OPERATOR [STATE]]", Short: "Show the state of a running job", Args: takes(1, 3), ValidArgsFunction: completeJobs(anyJob),
		Long: "List the states of a job, or print the entries of one state as JSON lines. The data comes from the last\n" +
			"completed checkpoint; the job keeps running.\n" + stateNames,
	}
	key := keyFlag(c)
	c.Flags().IntVar(&q.Limit, "limit", web.DefaultStateEntries, "maximum number of entries to print")
	c.Flags().BoolVar(&now, "now", false, "take a checkpoint first")
	return clusterCommand(c, groupJobs, func(s *session, args []string) error {
		j, err := s.job(args[0], anyJob)
		if err == nil && now {
			err = s.Checkpoint(s.ctx, j.ID)
		}
		if err != nil {
			return err
		}
		args = append(args, "", "")
		q.Operator, q.State, q.Key = args[1], args[2], key()
		view, err := s.ReadState(s.ctx, j.ID, q)
		if err != nil {
			return err
		}
		s.say("job %s, as of %v at %s", j.ID, flow.CheckpointID(view.Checkpoint), moment(flow.Time(view.Completed)))
		err = s.printAsIs(view, func() string { return stateViewText(view, s.width) })
		switch {
		case view.More && len(view.Entries) < q.Limit:
			s.say("there are more than these %d entries, but an answer has at most %d MiB: print all with node inspect, from %s in the "+
				"checkpoint store", len(view.Entries), web.MaxStateBytes>>20, view.Location)
		case view.More:
			s.say("there are more than these %d entries: raise --limit, or print all with node inspect, from %s in the checkpoint store", len(view.Entries), view.Location)
		case len(view.States)+len(view.Entries) == 0:
			s.say("no entries")
		}
		return err
	})
}

const stateNames = "OPERATOR is a name or a UID, or a unique prefix of one. STATE is optional if the operator has only one."

// keyFlag adds --key. The function returns nil if it was not given: the empty text is a key too.
func keyFlag(c *cobra.Command) func() *string {
	key := c.Flags().String("key", "", "print only the entries of this key: a string, a number, or a struct as JSON")
	return func() *string {
		if !c.Flags().Changed("key") {
			return nil
		}
		return key
	}
}

func stateViewText(view web.StateView, width int) string {
	var all []inspect.State
	for _, s := range view.States {
		all = append(all, inspect.State{
			Step: s.Step, Operator: s.Operator, Title: s.Title, Name: s.Name, Format: s.Format, Entries: s.Entries, Bytes: s.Bytes,
			Estimated: s.Estimated,
		})
	}
	if len(all) > 0 {
		return stateTable(all).fit(width, "Types", "UID")
	}
	var b strings.Builder
	for _, e := range view.Entries {
		fmt.Fprintf(&b, "%s\n", e)
	}
	return b.String()
}
