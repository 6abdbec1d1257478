package cli

import (
	"encoding/json"
	"errors"
	"fmt"
	"time"

	"github.com/spf13/cobra"

	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/internal/nearest"
	"github.com/weirstream/weir/web"
)

func init() { addClusterCommands(logsCommand) }

const (
	// logsEvery is from one look at a log to the next.
	logsEvery = 500 * time.Millisecond
	// followLines is how many lines each look takes at most: more than a node writes in that time.
	followLines = 2000
)

func logsCommand() *cobra.Command {
	var follow bool
	var limit int
	c := &cobra.Command{
		Use: "logs JOB|MEMBER", Short: "Print recent log lines of a job or node", Args: takes(1, 1), ValidArgsFunction: completeLogs,
		Long: "Print recent log lines: those about one job, collected from all nodes, or those of one node.",
	}
	c.Flags().BoolVarP(&follow, "follow", "f", false, "keep printing new lines until the job ends or Ctrl-C")
	c.Flags().IntVarP(&limit, "lines", "n", 0, fmt.Sprintf("number of recent lines to print, at most %d (default 200)", web.MaxLogLines))
	return clusterCommand(c, groupCluster, func(s *session, args []string) error {
		if limit < 0 || limit > web.MaxLogLines {
			return usageError{fmt.Errorf("--lines %d: must be from 1 to %d", limit, web.MaxLogLines)}
		}
		l, err := s.logOf(args[0])
		if err != nil {
			return err
		}
		all, err := l.read(limit)
		if err != nil {
			return err
		}
		s.warn(all.Errors)
		if !follow && s.flags.json {
			return s.print(all, nil)
		}
		if len(all.Lines) == 0 && !follow {
			fmt.Fprintf(s.errOut, "no log lines of %s are retained\n", args[0])
		}
		if err := l.printNew(all.Lines); err != nil || !follow {
			return err
		}
		return l.follow()
	})
}

// followedLog is the log of a job or of a member, and what was printed of it.
type followedLog struct {
	s    *session
	job  string // "" for a member's
	read func(limit int) (web.LogList, error)
	// of each member: the time of the last line that was printed, and how many lines of that time were
	seen map[string]seenLine
}

type seenLine struct {
	time  flow.Time
	lines int
}

// logOf finds the job or else the member of that name.
func (s *session) logOf(name string) (*followedLog, error) {
	l := &followedLog{s: s, seen: map[string]seenLine{}}
	j, jobErr := s.job(name, anyJob)
	if jobErr == nil {
		l.job = j.ID
		l.read = func(limit int) (web.LogList, error) { return s.JobLogs(s.ctx, j.ID, limit) }
		return l, nil
	}
	if !errors.As(jobErr, new(notFound)) {
		return nil, jobErr
	}
	m, err := s.member(name)
	if errors.As(err, new(notFound)) {
		return nil, s.noLog(name)
	}
	l.read = func(limit int) (web.LogList, error) { return s.MemberLogs(s.ctx, m, limit) }
	return l, err
}

// noLog says that there is neither a job nor a member of that name.
func (s *session) noLog(name string) error {
	names, err := s.logNames()
	if err != nil {
		return err
	}
	return notFound{fmt.Errorf("there is no job and no member %s%s; node list and node members list them", name, nearest.Hint(name, names, ""))}
}

// logNames are the names of all that has a log.
func (s *session) logNames() ([]string, error) {
	jobs, err := s.Jobs(s.ctx)
	if err != nil {
		return nil, err
	}
	tables, _ := s.tables() // the other names are worth suggesting without them
	names := append(jobNames(jobs), tableNames(tables)...)
	members, err := s.Members(s.ctx)
	for _, m := range members {
		names = append(names, m.Name)
	}
	return names, err
}

// printNew prints the lines that were not printed before. Lines of a member come in the order of their time.
func (l *followedLog) printNew(lines []web.LogLine) error {
	same := map[string]seenLine{}
	for _, line := range lines {
		at := same[line.Member]
		if at.time != line.Time {
			at = seenLine{time: line.Time}
		}
		at.lines++
		same[line.Member] = at
		if was := l.seen[line.Member]; at.time < was.time || at.time == was.time && at.lines <= was.lines {
			continue
		}
		l.seen[line.Member] = at
		if err := l.print(line); err != nil {
			return err
		}
	}
	return nil
}

func (l *followedLog) print(line web.LogLine) error {
	if l.s.flags.json {
		return json.NewEncoder(l.s.out).Encode(line)
	}
	member := ""
	if l.job != "" {
		member = line.Member + "  "
	}
	_, err := fmt.Fprintf(l.s.out, "%s %-5s %s%s\n", line.Time.Std().Local().Format("2006-01-02 15:04:05.000"), line.Level, member, line.Text)
	return err
}

// follow prints what comes, until the job has ended or the command is told to end.
func (l *followedLog) follow() error {
	tick := time.NewTicker(logsEvery)
	defer tick.Stop()
	for {
		select {
		case <-tick.C:
		case <-l.s.ctx.Done():
			return nil
		}
		over := false
		if l.job != "" {
			j, err := l.s.Job(l.s.ctx, l.job)
			if err != nil {
				return l.unlessDone(err)
			}
			over = j.State.Terminal()
		}
		all, err := l.read(followLines)
		if err != nil {
			return l.unlessDone(err)
		}
		if err := l.printNew(all.Lines); err != nil || over {
			return err
		}
	}
}

// unlessDone is err, but for a command that was told to end.
func (l *followedLog) unlessDone(err error) error {
	if l.s.ctx.Err() != nil {
		return nil
	}
	return err
}
