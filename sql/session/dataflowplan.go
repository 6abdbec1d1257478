package session

import (
	"context"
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
	"github.com/weirstream/weir/stream"
)

// The script of a dataflow is a sequence of parts. Each is the script of an ordinary job, after a statement that sets its
// scope. The first parts copy captured tables, one for each replication slot, and begin with keyCapture. They end with
// keyCopy for each copy, whose value is its quoted name, a space and the table's name. Then comes a part for each member,
// which begins with keyPart, and keyRevision if it has one. A lone member without a scope has the script of an ordinary job.
const (
	dataflowKeys = "weir.dataflow."
	keyCapture   = dataflowKeys + "capture"
	keyCopy      = dataflowKeys + "copy"
	keyPart      = dataflowKeys + "part"
	keyRevision  = dataflowKeys + "revision"
)

func setStatement(key, value string) string {
	return fmt.Sprintf("SET '%s' = '%s';\n", key, strings.ReplaceAll(value, "'", "''"))
}

func isDataflowScript(script string) bool { return strings.HasPrefix(script, "SET '"+dataflowKeys) }

// pinnedPlan are the settings that keep the plan of a part the same in later releases.
var pinnedPlan = Settings{keyStreamingVersion: strconv.Itoa(plan.NewestStreaming), keyLegacyPlan: "false"}

// copyPlan is pinnedPlan for the copies of captured tables, which do not store it.
var copyPlan = setStatement(keyStreamingVersion, strconv.Itoa(plan.StreamingV1)) + setStatement(keyLegacyPlan, "false")

// addParts plans the parts of a script into a dataflow. open returns the session for one of them.
func addParts(flow *materialized.Dataflow, script string, open func() *Session) error {
	statements, err := parser.ParseTolerant(script)
	if err != nil {
		return err
	}
	var s *Session
	for _, p := range statements {
		switch set, _ := p.Statement.(*ast.Set); {
		case set != nil && (set.Key == keyPart || set.Key == keyCapture):
			s, flow.Scope, flow.Revision = open(), set.Value, 0
			s.flow, flow.Captures = flow, set.Key == keyCapture
		case s == nil:
			return errors.New("the script of a dataflow must begin with a part")
		case set != nil && set.Key == keyCopy:
			err = hideCopy(flow, set.Value)
		case set != nil && set.Key == keyRevision:
			flow.Revision, err = parseRevision(set.Value)
		default:
			if err = s.Execute(context.Background(), p, script); err != nil {
				err = s.withOutage(err)
			}
		}
		if err != nil {
			return err
		}
	}
	return nil
}

func hideCopy(flow *materialized.Dataflow, value string) error {
	quoted, err := strconv.QuotedPrefix(value)
	name, _ := strconv.Unquote(quoted) // after an error it is empty, and no table has that name
	if _, missing := flow.Changes(name); err != nil || missing != nil {
		return fmt.Errorf("%s: %w", keyCopy, errors.Join(err, missing))
	}
	source := catalog.DefaultCatalog + "." + catalog.DefaultDatabase + "." + catalog.CopySource(name)
	flow.HideCopy(name, source, strings.TrimPrefix(value, quoted+" "))
	return nil
}

// replayDataflow is replayScript for the script of a dataflow.
func replayDataflow(name, script string, cfg Config, readable []string) (*stream.Job, error) {
	flow := materialized.NewDataflow(JobName(name))
	if err := addParts(flow, script, func() *Session { return replaySession(name, cfg, readable, &capture{}) }); err != nil {
		return nil, err
	}
	graph := flow.Job.Graph()
	graph.Warnings = append(graph.Warnings, warningsOf(script)...)
	return flow.Job, nil
}

// copyParts returns the parts that copy the captured tables of a dataflow. Those of detached members stay, so that their
// slots go on advancing.
func (s *Session) copyParts(d *dataflow) (script string, _ error) {
	copies := map[string]map[string]catalog.Input{} // by scope and name
	for _, m := range d.Members {
		for _, in := range d.tables[m.Name].Materialized.Inputs {
			if in.Capture == "" {
				continue
			}
			if copies[in.Capture] == nil {
				copies[in.Capture] = map[string]catalog.Input{}
			}
			copies[in.Capture][in.From] = in
		}
	}
	for _, scope := range slices.Sorted(maps.Keys(copies)) {
		var definitions, inserts, names string
		for _, name := range slices.Sorted(maps.Keys(copies[scope])) {
			in := copies[scope][name]
			definition, insert, err := s.Catalog.CopyScript(in)
			if err != nil {
				return "", err
			}
			definitions, inserts = definitions+definition, inserts+insert
			names += setStatement(keyCopy, strconv.Quote(name)+" "+in.Name())
		}
		script += setStatement(keyCapture, scope) + copyPlan + definitions + "EXECUTE STATEMENT SET BEGIN\n" + inserts + "END;\n" + names
	}
	return script, nil
}

// quietSession has the rights and the catalog of s, but none of its temporary objects. It reports no warnings.
func (s *Session) quietSession() *Session {
	cfg := s.config
	cfg.Notes, cfg.Unused = nil, nil
	return New(cfg)
}

// addCopies plans the result of copyParts.
func (s *Session) addCopies(flow *materialized.Dataflow, script string) error {
	cfg := Config{Connect: s.config.Connect, AllowSecret: s.config.AllowSecret}
	err := addParts(flow, script, func() *Session { return replaySession("", cfg, nil, &capture{}) })
	if located, ok := errors.AsType[*ast.Error](err); ok {
		return errors.New(located.Message) // its excerpt of the script could show a password
	}
	return err
}

// planDataflow returns the job of the members that are not detached. Only the subject's warnings are reported.
func (s *Session) planDataflow(d *dataflow) (job Job, err error) {
	planner := s.quietSession()
	if _, err := planner.Catalog.Freeze(); err != nil { // the session ends with this call
		return Job{}, err
	}
	members := d.Attached()
	head := d.tables[members[0].Name]
	name := TableJob{Table: head.Name()}.JobName()
	flow := materialized.NewDataflow(name)
	script, err := planner.copyParts(d)
	if err == nil {
		err = s.addCopies(flow, script)
	}
	if err != nil {
		return Job{}, err
	}
	planner.flow, flow.Captures = flow, false
	common := *head.Materialized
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
		if err != nil && m.Name != d.subject {
			return Job{}, fmt.Errorf("materialized table %s, which the same job refreshes, cannot be planned: %w", e.Path[2], err)
		} else if err != nil {
			return Job{}, err
		}
		if script != "" || m.RowsScope() != "" || len(members) > 1 {
			script += setStatement(keyPart, m.Scope)
		}
		if m.Revision > 0 {
			script += setStatement(keyRevision, strconv.Itoa(m.Revision))
		}
		script, common.Freshness = script+job.Script, min(common.Freshness, e.Materialized.Freshness)
	}
	job.Name, job.Script, job.Settings, job.Unused = name, script, settingsOf(&common, name), s.warn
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
		if n.Format != "" {
			m.Stateful, inherited = append(m.Stateful, n.UID), append(inherited, n.Inner...)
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
