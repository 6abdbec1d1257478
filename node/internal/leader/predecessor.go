package leader

import (
	"cmp"
	"fmt"
	"maps"
	"slices"

	"github.com/weirstream/weir/cluster/metadata"
	"github.com/weirstream/weir/jobgraph"
	"github.com/weirstream/weir/node/settings"
	"github.com/weirstream/weir/web"
)

// This file decides what a new version of a job inherits. A job can be rescaled and have its settings changed while it runs, and an upgrade
// should not silently undo that. So a job also records the values that its submission asked for. For example, a job is submitted with
// parallelism 2, and rescaled to 8. A new version that asks for 2 again keeps 8, and one that asks for 4 gets 4.

// predecessor is the version that a new job continues. What was changed while it ran carries over, unless the new version
// asks for something else than the old one did. The methods accept nil, for a job without one.
type predecessor struct {
	metadata.Job
	options JobOptions
	// The parallelism of the submission always counts if rescales is set, and never if keepsParallelism is.
	rescales, keepsParallelism bool
	// restarted says that the new job is the same version.
	restarted bool
	// resets says that only the history carries over.
	resets   bool
	warnings []string
}

// predecessorOf is nil if the change has no old job, or the cluster has forgotten it.
func (c *Changes) predecessorOf(x *metadata.Change, p *ChangePlan) *predecessor {
	if len(x.Old) == 0 {
		return nil
	}
	j, known := c.meta.Records.Job(x.Old[0].Job)
	if !known || IsLost(j) {
		return nil
	}
	return &predecessor{
		Job: j, options: OptionsOf(j), rescales: p.Rescales, keepsParallelism: x.Kind == metadata.ChangeTables && !p.Rescales,
		restarted: x.Kind == metadata.ChangeResume && !p.Resets, resets: p.Resets,
	}
}

// ParallelismOf returns the parallelism that the new version of a request will get; 0 for the default.
func (c *Changes) ParallelismOf(r *ChangeRequest) int {
	return c.predecessorOf(&r.Change, &r.Plan).parallelism(r.Next.Parallelism)
}

// parallelism returns the parallelism of the new job. asked is the value in its submission, or 0 for none.
func (p *predecessor) parallelism(asked int) int {
	if p == nil || p.resets {
		return asked
	}
	// An earlier release has recorded only that the job was rescaled.
	unchanged := asked == p.options.AskedParallelism || p.options.AskedSettings == nil && p.options.Override
	if asked == 0 || p.keepsParallelism || unchanged && !p.rescales {
		return p.Parallelism
	}
	return asked
}

// askedSettings returns the submitted values of the settings that were changed while the job ran. An earlier release has not recorded them,
// so each setting of its jobs that can change at run time counts as added later.
func (o *JobOptions) askedSettings() map[string]string {
	if o.AskedSettings != nil {
		return o.AskedSettings
	}
	asked := map[string]string{}
	for key := range o.Settings {
		if settings.LiveOfJob(key) {
			asked[key] = ""
		}
	}
	return asked
}

// settings merges the submitted settings of a new job with the changes that were made while its predecessor ran. replaced has the
// originally submitted values of the inherited settings, and becomes JobOptions.AskedSettings.
func (p *predecessor) settings(asked map[string]string) (all, replaced map[string]string) {
	if p == nil || p.resets || len(p.options.askedSettings()) == 0 {
		return asked, map[string]string{}
	}
	live := map[string]string{}
	replaced = maps.Clone(p.options.askedSettings())
	for key, before := range p.options.askedSettings() {
		unchanged := asked[key] == before || asked[key] == ""
		if p.restarted { // it repeats the values that the job had at its end
			unchanged = asked[key] == p.options.Settings[key]
		}
		if unchanged {
			live[key] = p.options.Settings[key]
		} else {
			delete(replaced, key)
		}
	}
	return overridden(asked, live), replaced
}

// bequeath gives the options of a new job its history, and the parallelism of single operators.
func (p *predecessor) bequeath(o *JobOptions, s *Submission, graph *jobgraph.JobGraph) {
	if p == nil {
		return
	}
	p.warnings = nil
	o.Origin, o.Version = cmp.Or(p.options.Origin, p.ID), max(p.options.Version, 1)
	if !p.restarted {
		o.Version++
	}
	if p.resets {
		return
	}
	o.AskedParallelism = cmp.Or(s.Parallelism, p.options.AskedParallelism)
	var uids []string
	for _, v := range graph.Vertices {
		uids = append(uids, v.UIDs()...)
	}
	o.Requirements = maps.Clone(p.options.Requirements)
	maps.DeleteFunc(o.Requirements, func(uid string, _ web.Bounds) bool { return !slices.Contains(uids, uid) })
	if p.parallelism(s.Parallelism) == p.Parallelism {
		p.keepScaling(o, graph, uids)
	} else if !p.options.Scaling.IsZero() {
		p.warnings = append(p.warnings, "the new parallelism also replaces that of the operators which were rescaled singly")
	}
	if !p.keepsParallelism && !p.restarted {
		p.explain(o, s)
	}
}

func (p *predecessor) keepScaling(o *JobOptions, graph *jobgraph.JobGraph, uids []string) {
	single := maps.Clone(p.options.Scaling.Operators)
	maps.DeleteFunc(single, func(uid string, _ int) bool { return !slices.Contains(uids, uid) })
	// Operators without state often get new UIDs, and then follow those that they were rescaled with.
	values := func(m map[string]int) []int { return slices.Compact(slices.Sorted(maps.Values(m))) }
	if !slices.Equal(values(single), values(p.options.Scaling.Operators)) {
		p.warnings = append(p.warnings, "some operators that had their own parallelism are not in the new version: check it with node info")
	}
	graph, err := graph.Rescale(p.Parallelism, p.options.Override)
	if err == nil && len(single) > 0 {
		o.Override = p.options.Override
		graph, err = graph.RescaleOperators(single, false)
	}
	if err != nil {
		p.warnings = append(p.warnings, fmt.Sprintf("the new version cannot keep the parallelism of all operators: %v", err))
		return
	}
	o.Override, o.Scaling = p.options.Override, graph.Options().Scaling
}

// explain reports the values of a submission that the new job does not have.
func (p *predecessor) explain(o *JobOptions, s *Submission) {
	if s.Parallelism != 0 && p.parallelism(s.Parallelism) != s.Parallelism {
		p.warnings = append(p.warnings, fmt.Sprintf("the job keeps the parallelism %d to which it was rescaled, not %d: change it with "+
			"node rescale", p.Parallelism, s.Parallelism))
	}
	if p.options.Override && !p.rescales && p.parallelism(s.Parallelism) != p.Parallelism {
		p.warnings = append(p.warnings, fmt.Sprintf("the job was rescaled to %d, and now has the parallelism %d of its new version",
			p.Parallelism, s.Parallelism))
	}
	for _, key := range slices.Sorted(maps.Keys(o.AskedSettings)) {
		if s.Settings[key] != o.Settings[key] {
			p.warnings = append(p.warnings, fmt.Sprintf("the job keeps the %s of its previous version: change it with node config set", key))
		}
	}
}

// notes are the warnings of bequeath.
func (p *predecessor) notes() []string {
	if p == nil {
		return nil
	}
	return p.warnings
}
