package cli

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/weirstream/weir/internal/nearest"
	"github.com/weirstream/weir/web"
	"github.com/weirstream/weir/web/client"
)

// completionTimeout is how long somebody who presses Tab waits for the cluster. Tests wait longer.
var completionTimeout = time.Second

// which says among which jobs a name is looked for.
type which uint8

const (
	anyJob  which = iota // the newest of a name if none of them runs
	liveJob              // only those that have not ended
)

// maxNamed is how many candidates a complaint lists.
const maxNamed = 8

// job finds the job that somebody means. It tries an id, a job's name, a materialized table, the beginning of an id, and the
// table of an INSERT.
func (s *session) job(name string, w which) (web.Job, error) {
	all, err := s.Jobs(s.ctx)
	if err != nil {
		return web.Job{}, err
	}
	if slices.ContainsFunc(all, func(j web.Job) bool { return identifies(name, j) }) {
		return findJob(all, name, w)
	}
	tables, err := s.tables()
	if err != nil { // jobs can be found without them
		s.say("warning: cannot list the materialized tables: %v", err)
	}
	if meant := tablesNamed(tables, name, w); len(meant) > 0 {
		return jobOfTable(all, meant, w)
	}
	j, err := findJob(all, name, w, tableNames(tables)...)
	if inserting := jobsInserting(all, name); errors.As(err, new(notFound)) && len(inserting) > 0 {
		return oneJob(inserting, name, w)
	}
	return j, err
}

// identifies reports whether name is a job's own, and so is not looked up as a table. The beginning of an id needs its hyphen.
func identifies(name string, j web.Job) bool {
	return j.ID == name || j.FlinkID == name || isNamed(j, name) || strings.Contains(name, "-") && strings.HasPrefix(j.ID, name)
}

// jobItself is job for a command that treats tables in another way.
func (s *session) jobItself(name string) (web.Job, error) {
	all, err := s.Jobs(s.ctx)
	if err != nil {
		return web.Job{}, err
	}
	return findJob(all, name, anyJob)
}

func isNamed(j web.Job, name string) bool {
	return j.Name == name || sqlJobName(j.Name) == name
}

// oneJob chooses among the jobs that have a name: the only one that runs, or else the newest.
func oneJob(named []web.Job, name string, w which) (web.Job, error) {
	live := slices.DeleteFunc(slices.Clone(named), func(j web.Job) bool { return j.State.Terminal() })
	switch {
	case len(live) == 1:
		return live[0], nil
	case len(live) > 1:
		return web.Job{}, usageError{fmt.Errorf("%d jobs named %s are running: "+
			"specify one by id: %s", len(live), name, listed(jobIDs(live)))}
	case w == liveJob:
		return web.Job{}, notFound{fmt.Errorf("no job named %s is running; the last one, %s, is %s", name, named[0].ID, named[0].State)}
	}
	return named[0], nil
}

// findJob finds a job by its id or name, in a list that has the newest first. Its error may also suggest one of the tables.
func findJob(all []web.Job, name string, w which, tables ...string) (web.Job, error) {
	for _, j := range all {
		if j.ID != name && j.FlinkID != name {
			continue
		}
		if w == liveJob && j.State.Terminal() {
			return j, fmt.Errorf("job %s has ended: it is %s", j.ID, j.State)
		}
		return j, nil
	}
	if named := slices.DeleteFunc(slices.Clone(all), func(j web.Job) bool { return !isNamed(j, name) }); len(named) > 0 {
		return oneJob(named, name, w)
	}
	var begin []web.Job
	for _, j := range all {
		if name != "" && strings.HasPrefix(j.ID, name) && (w == anyJob || !j.State.Terminal()) {
			begin = append(begin, j)
		}
	}
	switch len(begin) {
	case 1:
		return begin[0], nil
	case 0:
		hint := nearest.Hint(name, append(jobNames(all), tables...), "")
		return web.Job{}, notFound{fmt.Errorf("there is no job %s%s; node list lists them", name, hint)}
	}
	return web.Job{}, usageError{fmt.Errorf("%d job ids start with %s: use a longer prefix: %s", len(begin), name, listed(jobIDs(begin)))}
}

func jobIDs(all []web.Job) (ids []string) {
	for _, j := range all {
		ids = append(ids, j.ID)
	}
	return ids
}

// jobNames are the ids and names, each once.
func jobNames(all []web.Job) []string {
	names := jobIDs(all)
	for _, j := range all {
		if !slices.Contains(names, j.Name) {
			names = append(names, j.Name)
		}
	}
	return names
}

// listed joins the first of many.
func listed(names []string) string {
	if len(names) > maxNamed {
		return strings.Join(names[:maxNamed], ", ") + fmt.Sprintf(" and %d more", len(names)-maxNamed)
	}
	return strings.Join(names, ", ")
}

// findOne finds the name that somebody means: itself, or the only one that matches it.
func findOne(kind, name, where string, names []string, match func(n string) bool) (string, error) {
	if slices.Contains(names, name) {
		return name, nil
	}
	var near []string
	for _, n := range names {
		if name != "" && match(n) {
			near = append(near, n)
		}
	}
	switch len(near) {
	case 1:
		return near[0], nil
	case 0:
		return "", notFound{fmt.Errorf("there is no %s %s%s; %s lists them", kind, name, nearest.Hint(name, names, ""), where)}
	}
	return "", usageError{fmt.Errorf("%d %ss match %s: use a longer name: %s", len(near), kind, name, listed(near))}
}

// member finds a member by its name or the begin of one.
func (s *session) member(name string) (string, error) {
	all, err := s.Members(s.ctx)
	if err != nil {
		return "", err
	}
	var names []string
	for _, m := range all {
		names = append(names, m.Name)
	}
	return findOne("member", name, "node members", names, func(n string) bool { return strings.HasPrefix(n, name) })
}

// actor finds an actor by its PID, or the end of one; a subtask also without its attempt.
func (s *session) actor(name string) (string, error) {
	all, err := s.Actors(s.ctx, client.ActorQuery{})
	if err != nil {
		return "", err
	}
	pid, err := findOne("actor", name, "node actors", pids(all.Actors), func(n string) bool {
		whole, _, _ := strings.Cut(n, "#") // of a subtask; what is behind it is its attempt
		return strings.HasSuffix(n, "/"+name) || strings.HasSuffix(whole, "/"+name)
	})
	if errors.As(err, new(notFound)) && len(all.Errors) > 0 {
		s.warn(all.Errors)
	}
	return pid, err
}

func pids(all []web.Actor) (names []string) {
	for _, a := range all {
		names = append(names, a.PID)
	}
	return names
}

// completing returns what completes the first argument of a command: names that ask finds. A cluster that does not answer soon
// completes nothing.
func completing(ask func(s *session) ([]string, error)) func(*cobra.Command, []string, string) ([]string, cobra.ShellCompDirective) {
	return func(c *cobra.Command, args []string, begun string) ([]string, cobra.ShellCompDirective) {
		if len(args) > 0 {
			return nil, cobra.ShellCompDirectiveNoFileComp
		}
		f := connectFlagsOf(c)
		cl, err := f.client(c.ErrOrStderr())
		if err != nil { // a shell cannot show an error while it completes
			return nil, cobra.ShellCompDirectiveNoFileComp
		}
		defer cl.Close()
		ctx, cancel := context.WithTimeout(context.Background(), completionTimeout)
		defer cancel()
		names, err := ask(&session{Client: cl, ctx: ctx, flags: f})
		if err != nil { // a shell cannot show an error while it completes
			return nil, cobra.ShellCompDirectiveNoFileComp
		}
		names = slices.DeleteFunc(names, func(n string) bool { return !strings.HasPrefix(n, begun) })
		return names, cobra.ShellCompDirectiveNoFileComp
	}
}

// connectFlagsOf reads the flags back from a command line that is not complete yet.
func connectFlagsOf(c *cobra.Command) *connectFlags {
	fl := c.Flags()
	var f connectFlags
	f.nodes, _ = fl.GetStringSlice("node")        // all of these exist: connectFlags.add has made them
	f.dataDir, _ = fl.GetString("data-dir")       // likewise
	f.ca, _ = fl.GetString("ca")                  // likewise
	f.cert, _ = fl.GetString("cert")              // likewise
	f.key, _ = fl.GetString("key")                // likewise
	f.tlsName, _ = fl.GetString("tls-name")       // likewise
	f.tokenFile, _ = fl.GetString("token-file")   // likewise
	f.secretFile, _ = fl.GetString("secret-file") // likewise
	f.kerberos, _ = fl.GetString("kerberos")      // likewise
	return &f
}

// completeJobs are the ids and the names of jobs and tables; of jobs that have not ended only, if w says so.
func completeJobs(w which) func(*cobra.Command, []string, string) ([]string, cobra.ShellCompDirective) {
	return completing(func(s *session) ([]string, error) {
		all, err := s.Jobs(s.ctx)
		all = slices.DeleteFunc(all, func(j web.Job) bool { return w == liveJob && j.State.Terminal() || j.ReplacedBy != "" })
		tables, _ := s.tables() // the jobs are worth completing without them
		return append(jobNames(all), tableNames(tables)...), err
	})
}

var completeActors = completing(func(s *session) ([]string, error) {
	all, err := s.Actors(s.ctx, client.ActorQuery{})
	return pids(all.Actors), err
})

var completeLogs = completing((*session).logNames)
