package cli

import (
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/jedib0t/go-pretty/v6/table"
	"github.com/spf13/cobra"

	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/internal/units"
	"github.com/weirstream/weir/node/settings"
	"github.com/weirstream/weir/web"
	"github.com/weirstream/weir/web/client"
)

func init() { addClusterCommands(actorsCommand) }

// watchEvery is how often node actors watch looks, unless told otherwise.
const watchEvery = time.Second

// actorFlags choose actors.
type actorFlags struct{ job, kind string }

func (f *actorFlags) add(c *cobra.Command) {
	c.Flags().StringVar(&f.job, "job", "", "show only the actors of this job, or of this table's job")
	c.Flags().StringVar(&f.kind, "kind", "", "show only actors of this kind, such as subtask")
}

func (f *actorFlags) query(s *session) (client.ActorQuery, error) {
	q := client.ActorQuery{Kind: f.kind}
	if f.job == "" {
		return q, nil
	}
	j, err := s.job(f.job, anyJob)
	q.Job = j.ID
	return q, err
}

func actorsCommand() *cobra.Command {
	var f actorFlags
	c := &cobra.Command{
		Use: "actors", Short: "Show the actors of all nodes as a tree", Args: noSubcommand,
		Long: "Show the actors of all nodes as a tree: kind, PID, state, attempt, mailbox depth, held lanes, credit, busy\n" +
			"share and last message. A second table lists the running queries.\n" +
			"Each PID is shortened to a unique suffix, which node actors show and node actors kill accept. --json prints\n" +
			"every field in full.",
	}
	f.add(c)
	clusterCommand(c, groupCluster, func(s *session, _ []string) error {
		q, err := f.query(s)
		if err != nil {
			return err
		}
		all, err := s.Actors(s.ctx, q)
		if err != nil {
			return err
		}
		s.warn(all.Errors)
		return s.print(all, func() string { return actorTable(all.Actors, time.Now(), s.width) })
	})
	c.AddCommand(watchCommand(), showCommand(), killCommand())
	return c
}

// actorTable draws actors, each parent before its children. One whose parent is not among them is a root.
func actorTable(all []web.Actor, now time.Time, width int) string {
	if len(all) == 0 {
		return "no actors\n"
	}
	known := map[string]bool{}
	for _, a := range all {
		known[a.PID] = true
	}
	children := map[string][]web.Actor{} // by PID; "" has the roots
	for _, a := range all {
		parent := a.Parent
		if !known[parent] || parent == a.PID {
			parent = ""
		}
		children[parent] = append(children[parent], a)
	}
	names := shortPIDs(all)
	t := newTable("Actor", "PID", "State", "Attempt", "Mailbox", "Held", "Credit", "Busy", "Backpress.", "Restarts", "Last message")
	var draw func(parent, indent string)
	draw = func(parent, indent string) {
		for i, a := range children[parent] {
			branch, below := "├─ ", "│  "
			if i == len(children[parent])-1 {
				branch, below = "└─ ", "   "
			}
			if parent == "" {
				branch, below = "", ""
			}
			if parent == "" && a.Parent != "" && a.Member != "" { // its node is not drawn above it
				a.Name += " on " + a.Member
			}
			t.AppendRow(actorRow(indent+branch, a, names[a.PID], now))
			draw(a.PID, indent+below)
		}
	}
	draw("", "")
	alignRight(t, 4, 10)
	spare := []string{"Last message", "Attempt", "Restarts", "Backpress.", "Credit", "Held", "Busy"}
	if width < minProse {
		spare = append(spare, "PID")
	}
	return t.fit(width, spare...) + queryTable(all, names, now, width)
}

func actorRow(branch string, a web.Actor, pid string, now time.Time) table.Row {
	held, credit, attempt, busy, blocked := "", "", "", "", ""
	if a.Lanes > 0 {
		held = fmt.Sprintf("%d/%d", a.HeldLanes, a.Lanes)
	}
	if a.Outputs > 0 {
		credit = fmt.Sprint(a.Credit)
	}
	if a.Attempt > 0 {
		attempt = flow.Attempt(a.Attempt).String()
	}
	if a.Kind == "subtask" {
		busy, blocked = units.Percent(a.Busy), units.Percent(a.Backpressured)
	}
	name := strings.TrimSpace(a.Kind + " " + a.Name)
	if strings.HasPrefix(a.Name, a.Kind) {
		name = a.Name
	}
	return table.Row{branch + name, pid, a.State, attempt, a.Mailbox, held, credit, busy, blocked, a.Restarts, lastMessage(a, now)}
}

// shortPIDs are, by PID, the shortest ends of PIDs that no other one has: show and kill take them. That of a subtask begins
// with its slot, which has the job in its name: the subtasks of other jobs may not be among all.
func shortPIDs(all []web.Actor) map[string]string {
	times := map[string]int{} // how many PIDs have this end
	for _, a := range all {
		for end, more := a.PID, true; more; _, end, more = strings.Cut(end, "/") {
			times[end]++
		}
	}
	short := map[string]string{}
	for _, a := range all {
		least := 1
		if a.Kind == "subtask" || a.Kind == "query" {
			least = 2
		}
		short[a.PID] = a.PID
		for end, more := a.PID, true; more; _, end, more = strings.Cut(end, "/") {
			if times[end] > 1 || strings.Count(end, "/")+1 < least {
				break
			}
			short[a.PID] = end
		}
	}
	return short
}

func lastMessage(a web.Actor, now time.Time) string {
	if a.Last == "" || a.LastTime == 0 {
		return a.Last
	}
	return fmt.Sprintf("%s, %s ago", a.Last, units.Span(max(0, now.Sub(a.LastTime.Std()))))
}

func watchCommand() *cobra.Command {
	var f actorFlags
	var every time.Duration
	c := &cobra.Command{Use: "watch", Short: "Refresh the actor tree until Ctrl-C", Args: noArgs}
	f.add(c)
	c.Flags().DurationVar(&every, "every", watchEvery, "refresh interval")
	return clusterCommand(c, "", func(s *session, _ []string) error {
		if every < minWatch {
			return usageError{fmt.Errorf("--every %v: must be at least %v", every, minWatch)}
		}
		q, err := f.query(s)
		if err != nil {
			return err
		}
		return s.watch(q, every)
	})
}

// minWatch spares the nodes: every look asks all of them.
const minWatch = 100 * time.Millisecond

// watch draws in place on a terminal, else one tree below the other; as JSON a line each. While nobody answers the last tree
// stays, and a node that was started anew is found by its data directory.
func (s *session) watch(q client.ActorQuery, every time.Duration) error {
	tick := time.NewTicker(every)
	defer tick.Stop()
	v := newView(s.out, false, s.flags.json)
	trouble, tree := false, ""
	for first := true; ; first = false {
		all, err := s.Actors(s.ctx, q)
		switch {
		case s.ctx.Err() != nil:
			return nil
		case err != nil && first:
			return err
		case err != nil:
			if !trouble {
				s.watchTrouble(v, tree, err)
			}
			s.findAgain()
		case err == nil && s.flags.json:
			if err := json.NewEncoder(s.out).Encode(all); err != nil {
				return err
			}
		case err == nil:
			now := time.Now()
			width, _ := terminalSize(s.out)
			tree = now.Format("15:04:05") + noAnswers(all.Errors) + "\n" + actorTable(all.Actors, now, width)
			v.redraw(tree)
		}
		trouble = err != nil
		select {
		case <-tick.C:
		case <-s.ctx.Done():
			return nil
		}
	}
}

// findAgain looks where the node is now, if a file says it.
func (s *session) findAgain() {
	if filepath.Base(s.flags.from) != settings.AddressesFile || s.flags.tokenFile == "-" { // the standard input was read already
		return
	}
	if c, err := s.flags.client(s.errOut); err == nil { // otherwise the old address is tried again
		s.Close()
		s.Client = c
	}
}

// watchTrouble says why there is no new tree: above the last one where that can be drawn again.
func (s *session) watchTrouble(v *view, last string, err error) {
	if !v.terminal || s.flags.json {
		fmt.Fprintf(s.errOut, "warning: %v; trying again\n", err)
		return
	}
	v.redraw(fmt.Sprintf("warning: %v; trying again\n", err) + last)
}

func noAnswers(errs map[string]string) string {
	if len(errs) == 0 {
		return ""
	}
	return ", without " + listed(slices.Sorted(maps.Keys(errs)))
}

func showCommand() *cobra.Command {
	c := &cobra.Command{
		Use: "show PID", Short: "Show one actor: its input lanes, recent events, and restarts with their causes", Args: takes(1, 1),
		Long: "Show one actor. PID is a full PID or a suffix of one, such as the name of a subtask.", ValidArgsFunction: completeActors,
	}
	return clusterCommand(c, "", func(s *session, args []string) error {
		pid, err := s.actor(args[0])
		if err != nil {
			return err
		}
		a, err := s.Actor(s.ctx, pid)
		if err != nil {
			return err
		}
		return s.print(a, func() string { return actorText(a, time.Now(), s.width) })
	})
}

func actorText(a web.ActorDetail, now time.Time, width int) string {
	var b strings.Builder
	fmt.Fprintf(&b, "%s\n  %s %s, %s, attempt %v, restarts %d, on %s\n", a.PID, a.Kind, a.Name, a.State, flow.Attempt(a.Attempt), a.Restarts, a.Member)
	fmt.Fprintf(&b, "  mailbox %d, held lanes %d of %d, credit %d over %d outputs, busy %s, backpressured %s\n",
		a.Mailbox, a.HeldLanes, a.Lanes, a.Credit, a.Outputs, units.Percent(a.Busy), units.Percent(a.Backpressured))
	if last := lastMessage(a.Actor, now); last != "" {
		fmt.Fprintf(&b, "  last message: %s\n", last)
	}
	b.WriteString(queryDetails(a.Query, now))
	for _, n := range a.Notes {
		fmt.Fprintf(&b, "  %s\n", n)
	}
	if len(a.Inputs) > 0 {
		t := newTable("Lane", "From", "", "Frames", "Limit", "", "Watermark")
		for _, l := range a.Inputs {
			t.AppendRow(table.Row{l.Number, l.From, far(l.Remote), l.Frames, l.Limit, laneState(l), watermark(l.Watermark)})
		}
		b.WriteString(t.fit(width, "Limit"))
	}
	if len(a.Channels) > 0 {
		t := newTable("Output", "To", "", "Credit", "Waiting", "Sent")
		for _, o := range a.Channels {
			t.AppendRow(table.Row{o.Number, o.To, far(o.Remote), o.Credit, o.Waiting, units.Count(o.Sent)})
		}
		b.WriteString(t.fit(width))
	}
	for _, e := range a.Events {
		fmt.Fprintf(&b, "  %s  %s\n", moment(e.Time), e.Text)
	}
	for _, r := range a.History {
		fmt.Fprintf(&b, "  %s  attempt %v ended: %s\n", moment(r.Time), flow.Attempt(r.Attempt), r.Cause)
	}
	return b.String()
}

func far(remote bool) string {
	if remote {
		return "remote"
	}
	return "local"
}

func laneState(l web.Lane) string {
	switch {
	case l.Ended:
		return "ended"
	case l.Held:
		return "held"
	}
	return ""
}

// killFlags say how an actor is broken.
type killFlags struct {
	panics, stop bool
	hang         time.Duration
}

func (f *killFlags) kill(hangs bool) (web.Kill, error) {
	chosen := 0
	for _, set := range []bool{f.panics, f.stop, hangs} {
		if set {
			chosen++
		}
	}
	switch {
	case chosen > 1:
		return web.Kill{}, usageError{errors.New("use only one of --panic, --stop and --hang")}
	case f.stop:
		return web.Kill{Mode: web.StopActor}, nil
	case hangs && (f.hang <= 0 || f.hang > web.MaxHang):
		return web.Kill{}, usageError{fmt.Errorf("--hang %v: must be above 0 and at most %v", f.hang, web.MaxHang)}
	case hangs:
		return web.Kill{Mode: web.Hang, For: f.hang}, nil
	}
	return web.Kill{Mode: web.Panic}, nil
}

func killCommand() *cobra.Command {
	var f killFlags
	c := &cobra.Command{
		Use: "kill PID", Short: "End a query, or make an actor fail to test recovery", Args: takes(1, 1), ValidArgsFunction: completeActors,
		Long: "End a query, or make an actor fail to test recovery. PID is a full PID or a suffix of one. By default the actor panics.",
	}
	fl := c.Flags()
	fl.BoolVar(&f.panics, "panic", false, "make the actor panic on its next message")
	fl.BoolVar(&f.stop, "stop", false, "stop the actor as if it had exited normally")
	fl.DurationVar(&f.hang, "hang", 0, "block the actor for this long; it handles no messages meanwhile")
	return clusterCommand(c, "", func(s *session, args []string) error {
		k, err := f.kill(fl.Changed("hang"))
		if err != nil {
			return err
		}
		pid, err := s.actor(args[0])
		if err != nil {
			return err
		}
		if err := s.KillActor(s.ctx, pid, k); err != nil {
			return err
		}
		said := map[web.KillMode]string{web.Panic: "told to panic", web.StopActor: "told to stop", web.Hang: fmt.Sprintf("made to hang for %v", k.For)}[k.Mode]
		return s.print(map[string]string{"pid": pid, "mode": string(k.Mode)}, func() string { return pid + " was " + said + "\n" })
	})
}
