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

// predecessor is the version that a new job continues. What was changed while it ran carries over, unless the new version
// asks for something else than the old one did. The methods accept nil, for a job without one.
type predecessor struct {
	metadata.Job
	options JobOptions
	// The parallelism of the submission always counts if rescales is set, and never if keepsParallelism is.
	rescales, keepsParallelism bool
	// restarted says that the new job is the same version.
	restarted bool
	warnings  []string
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
		restarted: x.Kind == metadata.ChangeResume,
	}
}

// ParallelismOf is that of the new version of a request; 0 for the default.
func (c *Changes) ParallelismOf(r *ChangeRequest) int {
	return c.predecessorOf(&r.Change, &r.Plan).parallelism(r.Next.Parallelism)
}

// parallelism returns that of a new job which was submitted with asked, or with 0 for none.
func (p *predecessor) parallelism(asked int) int {
	if p == nil {
		return asked
	}
	// An earlier release has recorded only that the job was rescaled.
	unchanged := asked == p.options.AskedParallelism || p.options.AskedSettings == nil && p.options.Override
	if asked == 0 || p.keepsParallelism || unchanged && !p.rescales {
		return p.Parallelism
	}
	return asked
}

// askedSettings is AskedSettings. In a job of an earlier release, any live setting may have been added while it ran.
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

// settings returns those of a new job, and its JobOptions.AskedSettings.
func (p *predecessor) settings(asked map[string]string) (all, replaced map[string]string) {
	if p == nil || len(p.options.askedSettings()) == 0 {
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
