package cli

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/jedib0t/go-pretty/v6/table"
	"github.com/spf13/cobra"

	"github.com/weirstream/weir/web"
)

func init() { addClusterCommands(ownerCommand) }

// noOwner stands for a missing owner, in the output and after --of.
const noOwner = "-"

func ownerCommand() *cobra.Command {
	var of string
	var transfer web.Transfer
	c := &cobra.Command{
		Use: "owner [NAME...]", Short: "Show or change the owners of jobs and tables", Args: cobra.ArbitraryArgs,
		Long: "Show who owns the running jobs, and the tables, views, models, databases and catalogs. An owner is a user, or group:TEAM.\n" +
			"Owners may transfer to themselves and to their own teams, and admins to anyone. A materialized table and its job move together.",
	}
	c.Flags().StringVar(&of, "of", "", "select only what this `owner` has; - selects what has none")
	c.Flags().StringVar(&transfer.To, "to", "", "transfer the selection to this `owner`")
	c.Flags().BoolVar(&transfer.Shared, "shared", false, "also transfer the materialized tables that share a job with the selection")
	return clusterCommand(c, groupCluster, func(s *session, args []string) error {
		if transfer.To != "" && of == "" && len(args) == 0 {
			return usageError{errors.New("--to needs a NAME, or --of")}
		}
		all, err := s.selectOwned(args, of)
		if err == nil && transfer.To != "" {
			transfer.Shared = transfer.Shared || len(args) == 0
			all, err = s.transferOwned(all, transfer)
		}
		if err != nil {
			return err
		}
		return s.print(web.OwnedList{Objects: all}, func() string { return ownerTable(all, s.width) })
	})
}

func (s *session) selectOwned(names []string, of string) ([]web.Owned, error) {
	all, err := s.Owners(s.ctx)
	if err != nil {
		return nil, err
	}
	selected := all
	if len(names) > 0 {
		selected = nil
	}
	for _, name := range names {
		o, err := s.findOwned(all, name)
		if err != nil {
			return nil, err
		}
		selected = append(selected, o)
	}
	return slices.DeleteFunc(selected, func(o web.Owned) bool { return of != "" && cmp.Or(o.Owner, noOwner) != of }), nil
}

// findOwned finds an object by the end of its full name, or else a job.
func (s *session) findOwned(all []web.Owned, name string) (web.Owned, error) {
	var names []string
	for _, o := range all {
		names = append(names, o.Name)
	}
	full, err := findOne("object", name, "node owner", names, func(n string) bool { return strings.HasSuffix(n, "."+name) })
	if err == nil {
		return all[slices.Index(names, full)], nil
	} else if !errors.As(err, new(notFound)) {
		return web.Owned{}, err
	}
	j, jobErr := s.job(name, anyJob)
	if errors.As(jobErr, new(notFound)) {
		return web.Owned{}, err
	}
	return web.Owned{Kind: "job", Name: j.ID, Owner: j.Owner}, jobErr
}

func (s *session) transferOwned(selected []web.Owned, t web.Transfer) ([]web.Owned, error) {
	done := []web.Owned{}
	for _, o := range selected {
		if slices.ContainsFunc(done, func(other web.Owned) bool { return other.Kind == o.Kind && other.Name == o.Name }) {
			continue
		}
		t.Job, t.Object = "", o.Name
		if o.Kind == "job" {
			t.Job, t.Object = o.Name, ""
		}
		moved, err := s.TransferOwner(s.ctx, t)
		if err != nil && len(done) > 0 {
			return nil, fmt.Errorf("%w; those before it have been transferred", err)
		} else if err != nil {
			return nil, err
		}
		done = append(done, moved...)
	}
	return done, nil
}

func ownerTable(all []web.Owned, width int) string {
	if len(all) == 0 {
		return "no jobs or objects\n"
	}
	t := newTable("Kind", "Owner", "Name")
	for _, o := range all {
		name := strings.TrimPrefix(o.Name, "default_catalog.default_database.")
		t.AppendRow(table.Row{printable(o.Kind), printable(cmp.Or(o.Owner, noOwner)), printable(name)})
	}
	return t.fit(width, "Kind")
}
