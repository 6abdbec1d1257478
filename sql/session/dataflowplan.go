package session

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/weirstream/weir/internal/jobconfig"
	"github.com/weirstream/weir/jobgraph"
	"github.com/weirstream/weir/sql/ast"
	"github.com/weirstream/weir/sql/catalog"
	"github.com/weirstream/weir/sql/parser"
	"github.com/weirstream/weir/sql/plan"
	"github.com/weirstream/weir/sql/session/internal/materialized"
)

// This file plans the job of a dataflow. Its first parts copy captured tables, one for each replication slot. Then comes a part for
// each member. A lone member without a scope has an ordinary job, without parts.

// pinnedPlan are the settings that keep the plan of a part the same in later releases. pinNewestPlan overrides the version.
var pinnedPlan = Settings{keyStreamingVersion: strconv.Itoa(plan.StreamingV3), keyLegacyPlan: "false"}

// copyPlan is pinnedPlan for the copies of captured tables, which do not store it.
var copyPlan = fmt.Sprintf("SET '%s' = '%d';\nSET '%s' = 'false';\n", keyStreamingVersion, plan.StreamingV1, keyLegacyPlan)

// pinNewestPlan gives a new table the newest plan version if its query may gain from that. Nodes of release 0.5 can plan all others.
func pinNewestPlan(m *catalog.Materialized, q *plan.Query) {
	if !m.Full && m.Settings[keyStreamingVersion] == "" && q.MayNeedVersion4() {
		m.Settings[keyStreamingVersion] = strconv.Itoa(plan.StreamingV4)
	}
}

// copyParts returns the parts that copy the captured tables of a dataflow. Those of detached members stay, so that their
// slots go on advancing.
func (s *Session) copyParts(d *dataflow) (parts []Part, script string, _ error) {
	copies := map[string][]catalog.Input{} // by scope
	for _, in := range d.copies() {
		copies[in.Capture] = append(copies[in.Capture], in)
	}
	for _, scope := range slices.Sorted(maps.Keys(copies)) {
		part := Part{Scope: scope}
		var definitions, inserts string
		for _, in := range copies[scope] {
			definition, insert, err := s.Catalog.CopyScript(in)
			if err != nil {
				return nil, "", err
			}
			definitions, inserts = definitions+definition, inserts+insert
			part.Copies = append(part.Copies, CapturedCopy{Alias: in.From, Table: in.Name()})
		}
		parts = append(parts, part)
		script += copyPlan + definitions + "EXECUTE STATEMENT SET BEGIN\n" + inserts + "END;\n"
	}
	return parts, script, nil
}

// quietSession has the rights and the catalog of s, but none of its temporary objects. It reports no warnings.
func (s *Session) quietSession() *Session {
	cfg := s.config
	cfg.Notes, cfg.Unused = nil, nil
	return New(cfg)
}

// addCopies plans the result of copyParts.
func (s *Session) addCopies(flow *materialized.Dataflow, parts []Part, script string) error {
	cfg := Config{Connect: s.config.Connect, AllowSecret: s.config.AllowSecret}
	statements, err := parser.ParseTolerant(script)
	if err == nil {
		err = addParts(flow, parts, statements, script, func() *Session { return replaySession("", cfg, nil, &capture{}) })
	}
	if located, ok := errors.AsType[*ast.Error](err); ok {
		return errors.New(located.Message) // its excerpt of the script could show a password
	}
	return err
}

// planDataflow returns the job of the members that are not detached. It reports the warnings of the subject.
func (s *Session) planDataflow(d *dataflow) (job Job, err error) {
	err = s.planTablesJob(func() (err error) { job, err = s.planMembers(d); return err })
	return job, err
}

func (s *Session) planMembers(d *dataflow) (job Job, err error) {
	planner := s.quietSession()
	planner.pool = s.pool
	if _, err := planner.Catalog.Freeze(); err != nil { // the session ends with this call
		return Job{}, err
	}
	members := d.Attached()
	head := d.tables[members[0].Name]
	name := TableJob{Table: head.Name()}.JobName()
	flow := materialized.NewDataflow(name)
	parts, copyScript, err := planner.copyParts(d)
	if err == nil {
		err = s.addCopies(flow, parts, copyScript)
	}
	if err != nil {
		return Job{}, err
	}
	planner.flow, flow.Captures = flow, false
	common, scripts := *head.Materialized, []string{copyScript}
	for _, m := range members {
		e := d.tables[m.Name]
		flow.Scope, flow.Revision = m.Scope, m.Revision
		planner.warnings, planner.ignored, planner.config.Unused = nil, nil, func(string) {}
		if m.Name == d.subject {
			planner.config.Unused = s.warn
		}
		earlier := len(flow.Job.Graph().Nodes)
		job, err = planner.resumedJob(e, "", d.tables)
		if err == nil {
			err = d.keepState(m, flow.Job.Graph().Nodes[earlier:], flow.Basis(m.Name))
		}
		if err != nil {
			d.unplanned = m.Name
		}
		if err != nil && m.Name != d.subject && d.queued[m.Name] == nil {
			return Job{}, fmt.Errorf("materialized table %s, which the same job refreshes, cannot be planned: %w", e.Path[2], err)
		} else if err != nil {
			return Job{}, err
		}
		parts, scripts = append(parts, Part{Scope: m.Scope, Revision: m.Revision}), append(scripts, job.Script)
		common.Freshness = min(common.Freshness, e.Materialized.Freshness)
	}
	if len(parts) > 1 || members[0].RowsScope() != "" {
		job.Parts = parts
	}
	job.Name, job.Script, job.Settings, job.Unused = name, strings.Join(scripts, ""), settingsOf(&common, name), s.warn
	return job, nil
}

// keepState notes which operators of a member have state, and refuses a plan that lacks one of the previous job. The
// restore cannot refuse that, because it must drop the state of other members.
func (d *dataflow) keepState(member catalog.Member, operators []*jobgraph.Node, basis string) error {
	e := d.tables[member.Name]
	m := *e.Materialized
	revised := d.revises && member.Name == d.subject
	if revised && basis != m.Basis {
		return errOtherState
	}
	m.Stateful, m.Basis = nil, basis
	var inherited []string
	for _, n := range operators {
		if n.Format != "" || n.CountsFailedRows {
			m.Stateful, inherited = append(m.Stateful, n.UID), append(inherited, n.Inner...)
		} else if Settings(m.Settings).skipsErrors() { // it may have counted failed rows before
			inherited = append(inherited, n.UID)
		}
	}
	for _, uid := range e.Materialized.Stateful {
		lost := strings.HasPrefix(uid, member.Scope) && !slices.Contains(m.Stateful, uid) && !slices.Contains(inherited, uid)
		if lost && revised {
			return errOtherState
		} else if lost {
			return fmt.Errorf("the plan of materialized table %s has changed, and would lose the state of %s: restore the options of "+
				"its inputs, or compute it again with ALTER MATERIALIZED TABLE … AS", e.Path[2], strings.TrimPrefix(uid, member.Scope))
		}
	}
	if m.Basis != e.Materialized.Basis || !slices.Equal(m.Stateful, e.Materialized.Stateful) {
		d.tables[member.Name] = e.With(m)
	}
	return nil
}

// resumedJob is refreshJob with the definitions that the state of e was computed by. members are those of its dataflow.
func (s *Session) resumedJob(e *catalog.Entry, checkpoint string, members map[string]*catalog.Entry) (Job, error) {
	undo, err := s.Catalog.UseInputs(e, members)
	if err != nil {
		return Job{}, err
	}
	defer undo()
	return s.refreshJob(e, checkpoint)
}

// memberSettings returns the settings of a table that joins a dataflow. The planner's are its own, and the others are
// those of the job, which common has.
func (s *Session) memberSettings(own, common map[string]string) map[string]string {
	set := maps.Clone(pinnedPlan)
	var ignored []string
	isOwn := func(key string) bool { return jobconfig.Lookup(key).In(jobconfig.Planner) }
	for key, value := range common {
		if !isOwn(key) {
			set[key] = value
		}
	}
	for _, key := range slices.Sorted(maps.Keys(own)) {
		if isOwn(key) {
			set[key] = own[key]
		} else if own[key] != common[key] && key != keyName {
			ignored = append(ignored, key)
		}
	}
	if ignored != nil {
		s.warn(IgnoredText("settings", "the table joins the job of other tables, which keeps its own", ignored))
	}
	return set
}
