package physical

// This file gives the scans that read one log a single source: see contract.SharedScan. Each scan's node then only computes its
// columns and its watermarks. The logical plan is the same as without sharing.

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/weirstream/weir/connectors"
	"github.com/weirstream/weir/jobgraph"
	"github.com/weirstream/weir/operators"
	"github.com/weirstream/weir/sql/column"
	"github.com/weirstream/weir/sql/exec"
	"github.com/weirstream/weir/sql/exec/opspec"
	"github.com/weirstream/weir/sql/internal/contract"
	"github.com/weirstream/weir/sql/internal/logical"
	"github.com/weirstream/weir/sql/types"
)

// scanGroup is the scans that share a source, in the order of its outputs.
type scanGroup struct {
	log   *contract.SharedScan
	scans []*logical.Node
}

// sharedTable is what contract.SharedScan.Table implements.
type sharedTable interface {
	// Definition is a digest of what the source reads for the table. When it changes, the source reads the table from its start.
	Definition(columns []contract.Column) string
}

// combinedSource is implemented by the result of contract.SharedScan.Source.
type combinedSource interface {
	// Combine says that one state has the rows of several members, so that they can start only together.
	Combine(members []int, state string)
}

// planSharedScans groups the scans by their logs. A table that is alone keeps the source, the UID and the state of earlier releases.
func (p *Plan) planSharedScans() {
	var groups []*scanGroup
	for _, n := range logical.InputsFirst(p.sinks...) {
		if n.Scan() == nil || n.Scan().From.Shared == nil {
			continue
		}
		log := n.Scan().From.Shared
		at := slices.IndexFunc(groups, func(g *scanGroup) bool { return g.log.Server == log.Server && g.log.Log == log.Log })
		if at < 0 {
			at, groups = len(groups), append(groups, &scanGroup{log: log})
		}
		groups[at].scans = append(groups[at].scans, n)
	}
	for _, g := range groups {
		if len(g.scans) == 1 && !g.log.Always && !p.planner.Settings.SharedCapture {
			continue
		}
		for _, n := range g.scans {
			c := p.of(n)
			c.group, c.notes = g, append(c.notes, "shared=["+g.log.Log+"]")
		}
	}
}

// sharedIdentity ties the state of n to the shared scans upstream. Such a scan emits all its rows again when its definition changes, and
// when it joins or leaves a shared source. State that has those rows must not be restored then. It is empty without shared scans.
func (p *Plan) sharedIdentity(n *logical.Node) string {
	if !n.HasKeyedState() {
		return ""
	}
	var lines []string
	for _, up := range logical.InputsFirst(n) {
		if g, op := p.of(up).group, up.Scan(); g != nil {
			lines = append(lines, "\n"+g.log.Log+" "+memberName(up)+" "+op.From.Shared.Table.(sharedTable).Definition(op.Read))
		}
	}
	slices.Sort(lines)
	return strings.Join(lines, "")
}

func memberName(scan *logical.Node) string {
	return strings.TrimSpace(scan.Text + " " + scan.Scan().Hints)
}

// combine tells the source of a group which of its members meet in the state of an operator. A SinkMaterializer does not count: the
// sink still has the rows that it lacks.
func (p *Plan) combine(g *scanGroup, source combinedSource) {
	for _, n := range logical.InputsFirst(p.sinks...) {
		if !n.HasKeyedState() || n.Kind == logical.KindSinkMaterializer {
			continue
		}
		var members []int
		for _, up := range logical.InputsFirst(n) {
			if p.of(up).group == g {
				members = append(members, slices.Index(g.scans, up))
			}
		}
		if len(members) > 1 {
			source.Combine(members, n.State.Description)
		}
	}
}

// addSharedScan adds the operators of a scan with a shared source, and that source if it is the first. All have one subtask.
func (b *builder) addSharedScan(n *logical.Node) []int {
	g, spec, uid := b.of(n).group, *b.of(n).scan, b.Scope+b.uid(n)
	if _, added := b.sources[g]; !added {
		b.sources[g] = b.addSharedSource(g)
	}
	from, output, read := b.sources[g], slices.Index(g.scans, n), typesOf(n.Scan().Read)
	add := func(kind logical.Kind, name string, create factory) *jobgraph.Node {
		step := b.graph.AddNode(&jobgraph.Node{
			Kind: kind.String(), Name: b.unique(b.names, name, " "), UID: b.unique(b.uids, uid+"-"+kind.String(), "-"),
			New: create, Check: func() error { return nil }, Text: rowsText(n), Parallelism: 1, Fixed: true,
		})
		b.graph.AddEdge(&jobgraph.Edge{From: from, Output: output, To: step.ID, Strategy: operators.Forward, Record: RecordOf(read)})
		from, output, read = step.ID, 0, n.Types()
		return step
	}
	add(logical.KindCalc, nameOf(n), creating(exec.NewCalc, spec.Calc)).About = about(n)
	if spec.Watermark != nil {
		spec.Calc.OnError.Fields, spec.Calc.Deletion = b.errorPolicy(n.Columns).Fields, b.passedDeletion(n)
		kind := logical.KindWatermarkAssigner
		step := add(kind, kind.String(), creating(exec.NewWatermarkAssigner, spec))
		step.NoChainBefore, step.About = true, wordings[kind].about(n)
	}
	return []int{from}
}

// passedDeletion is deletion for an operator whose input already has the columns of n.
func (p *Plan) passedDeletion(n *logical.Node) *opspec.CalcSpec {
	spec := p.deletion(n)
	for i := 0; spec != nil && i < len(n.Columns); i++ {
		spec.Columns[i] = p.kernel(logical.Plain(i, n.Columns[i]).X)
	}
	return spec
}

func (b *builder) addSharedSource(g *scanGroup) int {
	var spec exec.SharedScanSpec
	var members []contract.SharedMember
	var parts []string
	names := map[string]int{}
	for _, n := range g.scans {
		op := n.Scan()
		name := b.unique(names, memberName(n), " ")
		members = append(members, contract.SharedMember{Name: name, Table: op.From.Shared.Table, Columns: op.Read, Truncate: b.truncation(n)})
		letters, _ := op.Source.(interface{ KeepsLetters() bool })
		member := exec.SharedMemberSpec{Types: typesOf(op.Read), KeepsLetters: letters != nil && letters.KeepsLetters()}
		member.Table = tracedTableName(op.Relation.Path[len(op.Relation.Path)-1])
		for _, c := range op.Read {
			member.Names = append(member.Names, c.Name)
		}
		spec.Members = append(spec.Members, member)
		parts = append(parts, fmt.Sprintf(logical.ScanState, name))
	}
	var err error
	if spec.Source, err = g.log.Source(members); err == nil {
		b.combine(g, spec.Source.(combinedSource))
		err = spec.Source.Check()
	}
	state, kind := fmt.Sprintf(logical.ScanState, g.log.Log), logical.KindTableScan.String()
	uid := b.unique(b.uids, b.Scope+kind+"-"+logical.ShortHash(state), "-")
	return b.graph.AddNode(&jobgraph.Node{
		Kind: "source", Name: b.unique(b.names, kind+"("+g.log.Log+")", " "), UID: cmp.Or(b.Renamed[uid], uid),
		New: creating(exec.NewSharedScan, spec), Check: func() error { return err }, Parallelism: 1, Fixed: true,
		Source: &jobgraph.Source{Enumerator: func() (connectors.Enumerator, error) { return spec.Source.Enumerator() }},
		Format: strings.Join(append([]string{state, "for its tables"}, parts...), "\n"), About: jobgraph.About{Title: "read " + g.log.Log},
	}).ID
}

// truncates reports whether n is a sink that takes exec.Truncate.
func truncates(n *logical.Node) bool {
	op := logical.OpOf[logical.SinkOp](n)
	return op != nil && op.Truncates
}

// truncation is contract.SharedMember.Truncate. All readers of the scan must be such sinks.
func (b *builder) truncation(scan *logical.Node) func(emit func(*column.Batch)) {
	for _, sink := range b.sinks {
		direct := truncates(sink) && sink.Inputs[0] == scan
		if !direct && slices.Contains(logical.InputsFirst(sink), scan) {
			return nil
		}
	}
	return func(emit func(*column.Batch)) { exec.EmitTruncate(typesOf(scan.Scan().Read), emit) }
}

func typesOf(columns []contract.Column) []types.Type {
	ts := make([]types.Type, len(columns))
	for i, c := range columns {
		ts[i] = c.Type
	}
	return ts
}
