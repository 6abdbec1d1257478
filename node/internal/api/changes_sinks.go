package api

import (
	"context"
	"fmt"
	"slices"

	"github.com/weirstream/weir/cluster/metadata"
	"github.com/weirstream/weir/jobgraph"
	"github.com/weirstream/weir/node/internal/leader"
	"github.com/weirstream/weir/scheduler"
	"github.com/weirstream/weir/web"
)

// checkDroppedSinks refuses an upgrade from the last checkpoint if the new version lacks a sink that commits. Only a savepoint makes such
// a sink publish all its rows, and the new version would not read those of the last checkpoint again. If the old version's sinks cannot
// be inspected, as those of a jar, the change gets a warning instead.
func (a *changes) checkDroppedSinks(ctx context.Context, next web.Submission, r *leader.ChangeRequest) error {
	if r.Change.Mode != metadata.LastState || !next.AllowNonRestored {
		return nil
	}
	j, _ := a.meta.Records.Job(r.Change.Old[0].Job)
	if j.State == scheduler.Stopped.String() {
		return nil
	}
	after, err := a.api.Graph(ctx, next)
	if err != nil {
		return err
	}
	config := a.api.jobConfig(j)
	old := web.Submission{
		Program: config.Program, Executable: config.Executable, Params: config.Params, Parallelism: j.Parallelism, Settings: config.Settings,
	}
	warn := func(what string, cause error) {
		r.Change.Warnings = append(r.Change.Warnings, fmt.Sprintf("%s. If it commits with checkpoints, the rows of its last one may "+
			"never be published: check its output (%v)", what, cause))
	}
	before, err := a.api.Graph(ctx, old)
	if err != nil {
		warn("the new version may lack a sink of the old one", err)
		return nil
	}
	dropped := droppedSinks(before.Description, after.Description)
	if len(dropped) == 0 {
		return nil
	}
	committers, unknown := a.api.Committers(ctx, old)
	for _, sink := range dropped {
		if unknown != nil {
			warn(fmt.Sprintf("the new version lacks the sink %q", sink), unknown)
		} else if slices.Contains(committers, sink) {
			return web.Conflictf("the new version lacks the sink %q, which would lose the rows that it has not committed: keep that sink "+
				"in an upgrade from the last state, and remove it in one with a savepoint", sink)
		}
	}
	return nil
}

// droppedSinks names the sinks of before whose UIDs are not in after.
func droppedSinks(before, after *jobgraph.Description) (names []string) {
	for _, sink := range before.Nodes {
		stays := func(n jobgraph.NodeDescription) bool { return n.UID == sink.UID }
		if sink.Kind == "sink" && !slices.ContainsFunc(after.Nodes, stays) {
			names = append(names, sink.Name)
		}
	}
	return names
}
