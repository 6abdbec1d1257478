package tablebridge

import (
	"cmp"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"strings"

	"github.com/weirstream/weir/jars"
	"github.com/weirstream/weir/jobgraph"
	"github.com/weirstream/weir/operators"
	"github.com/weirstream/weir/sql/ast"
	"github.com/weirstream/weir/sql/column"
	"github.com/weirstream/weir/sql/parser"
	"github.com/weirstream/weir/sql/plan"
	"github.com/weirstream/weir/sql/session"
	"github.com/weirstream/weir/sql/types"
)

// streamConnector is that of the tables that SqlStreams.java declares.
const streamConnector = "datastream"

// definition is a table as SqlTables.java reads it.
type definition struct {
	Path       []string          `json:"path"`
	Columns    []field           `json:"columns"`
	Watermark  *field            `json:"watermark,omitempty"`
	Key        []string          `json:"key"`
	Partitions []string          `json:"partitions"`
	Comment    string            `json:"comment"`
	Options    map[string]string `json:"options"`
	// Catalog has the options of the table's catalog, if that is in a jar.
	Catalog map[string]string `json:"catalog,omitempty"`
}

type field struct {
	Name       string `json:"name"`
	Type       string `json:"type"`
	Metadata   string `json:"metadata,omitempty"`
	Virtual    bool   `json:"virtual,omitempty"`
	Expression string `json:"expression,omitempty"`
	Comment    string `json:"comment,omitempty"`
}

// abilities is the answer about reading or writing a table. Jobs store it (I1).
type abilities struct {
	Changelog plan.Changelog `json:"changelog"`
	// The others are those of a source. Metadata has the type of each key.
	Metadata map[string]string `json:"metadata,omitempty"`
	Scans    bool              `json:"scans,omitempty"`
	Bounded  bool              `json:"bounded,omitempty"`
	Single   bool              `json:"single,omitempty"`
	Lookup   bool              `json:"lookup,omitempty"`
	// SourceWatermark and SplitWatermarks are Flink's SupportsSourceWatermark and SupportsWatermarkPushDown.
	SourceWatermark bool `json:"sourceWatermark,omitempty"`
	SplitWatermarks bool `json:"splitWatermarks,omitempty"`
}

// port is one scan, lookup join or INSERT of a table.
type port struct {
	Table   *definition `json:"table"`
	Columns []field     `json:"columns"`
	Output  bool        `json:"output"`
	Changes bool        `json:"changes"`
	// Watermark is set if the JVM emits those of a scan.
	Watermark *plan.StepWatermark `json:"watermark,omitempty"`
	Overwrite bool                `json:"overwrite"`
	Partition map[string]string   `json:"partition"`
	Listed    []int               `json:"listed,omitempty"`
	// Filters may be applied by a source.
	Filters []plan.Comparison `json:"filters,omitempty"`
	// Keys are the columns of a lookup, in ascending order.
	Keys []int `json:"keys,omitempty"`

	types    []types.Type
	bounded  bool
	function jars.Lookup
}

// table implements plan.Connector.
type table struct {
	*bridge
	def *definition
}

// streamTable takes the key of a query for toChangelogStream, as Flink does.
type streamTable struct{ table }

func (streamTable) TakesQueryKey() {}

func (b *bridge) Table(path []string, def *ast.CreateTable) (plan.Connector, error) {
	if !b.hasJars() {
		return nil, nil
	}
	d, err := b.define(path, def, nil)
	if err != nil {
		return nil, err
	}
	for _, o := range def.Options {
		if strings.HasPrefix(o.Key, "scan.watermark.") && o.Key != "scan.watermark.idle-timeout" {
			b.env.Warn(session.IgnoredText("options of table "+path[2], "its connector is in a jar", []string{o.Key}))
		}
	}
	if d.Options["connector"] == streamConnector && d.Options["upserts"] == "true" {
		return streamTable{table{b, d}}, nil
	}
	return table{b, d}, nil
}

// define leaves out the computed columns that computed does not have.
func (b *bridge) define(path []string, def *ast.CreateTable, computed map[string]field) (d *definition, err error) {
	if def.Distribution != nil {
		return nil, errors.New("DISTRIBUTED is not supported with the connector of a jar: use its options for buckets")
	}
	d = &definition{Path: path, Partitions: def.PartitionedBy, Comment: def.Comment}
	if !def.Temporary {
		d.Catalog = b.catalogs[path[0]]
	}
	if def.PrimaryKey != nil {
		d.Key = def.PrimaryKey.Columns
	}
	for _, c := range def.Columns {
		f, known := computed[c.Name]
		if c.As == nil {
			f, known = field{Name: c.Name, Type: c.Type.String(), Virtual: c.Virtual}, true
		}
		if c.Metadata {
			f.Metadata = cmp.Or(c.MetadataKey, c.Name)
		}
		if f.Comment = c.Comment; known {
			d.Columns = append(d.Columns, f)
		}
	}
	d.Options, err = optionsOf(def.Options)
	return d, err
}

func digest(v any) string {
	text, _ := json.Marshal(v) // of strings, numbers and their containers
	return fmt.Sprintf("%.12x", sha256.Sum256(text))
}

// describe asks once for each statement, although that is planned several times. The key lacks the runtime mode,
// because the script of a job sets that after it has created its views.
func (t table) describe(p *port) (*abilities, error) {
	key := digest([]any{t.def.Path, t.def.Options, p.Output, p.Changes, p.Overwrite})
	if t.known[key] == nil {
		answer := new(abilities)
		if err := t.ask(question{"op": "describe", "port": p}, answer); err != nil {
			if name := t.def.Options["connector"]; name != "" && name != streamConnector {
				err = fmt.Errorf("connector '%s': %w", name, err)
			}
			return nil, err
		}
		t.known[key] = answer
	}
	return t.known[key], nil
}

func (t table) port(columns []plan.Column, changelog plan.Changelog) *port {
	p := &port{Table: t.def, Changes: changelog != plan.Appends}
	for _, c := range columns {
		p.Columns, p.types = append(p.Columns, field{Name: c.Name, Type: c.Type.String(), Metadata: c.Metadata}), append(p.types, c.Type)
	}
	return p
}

func (t table) Scan() (*plan.Scan, error) {
	can, err := t.describe(t.port(nil, plan.Appends))
	if err != nil {
		return nil, err
	}
	scan := &plan.Scan{Changelog: can.Changelog, StepMetadata: map[string]types.Type{}}
	for key, text := range can.Metadata {
		if known, err := parser.Type(text); err == nil { // Weir cannot read metadata of another type
			scan.StepMetadata[key] = known
		}
	}
	scan.Step = func(columns []plan.Column) (*plan.Step, error) { return t.step(t.port(columns, can.Changelog), can) }
	if can.Lookup {
		scan.Lookup = t.lookup
	}
	return scan, nil
}

func (t table) step(p *port, can *abilities) (*plan.Step, error) {
	switch {
	case !can.Scans:
		return nil, errors.New("its connector has only lookups")
	case t.batch() && !can.Bounded:
		return nil, errors.New("it is unbounded, and batch mode waits for its end: bound it, or use streaming mode")
	}
	p.bounded = can.Bounded
	return &plan.Step{
		Rowtime: -1, Bounded: can.Bounded, Single: can.Single,
		Make: func() operators.Operator { return newRowReader(p.types, p.Watermark != nil) },
		Feed: func(n *jobgraph.Node) { t.ports[n], n.About.Reads = p, strings.Join(t.def.Path, ".") },
		PushFilter: func(all []plan.Comparison, timed bool) {
			if p.Filters = all; p.Changes || timed && p.Watermark != nil {
				p.Filters = nil
			}
		},
		PushWatermark: func(w plan.StepWatermark) bool {
			if w.FromSource && can.SourceWatermark || !w.FromSource && can.SplitWatermarks && w.Column >= 0 {
				p.Watermark = &w
			} else if can.SplitWatermarks && !w.FromSource {
				t.env.Warn("table " + t.def.Path[2] + " has a watermark for each subtask, so one split can make the rows of another late; " +
					"only a stored column minus an interval gives one for each split")
			}
			return p.Watermark != nil
		},
	}, nil
}

func (t table) Write(w plan.Write) (*plan.Sink, error) {
	p := t.port(w.Columns, w.Changelog)
	p.Output, p.Overwrite, p.Partition, p.Listed = true, w.Overwrite, w.Partition, w.Listed
	can, err := t.describe(p)
	if err != nil {
		return nil, err
	}
	return &plan.Sink{Changelog: can.Changelog, Step: &plan.SinkStep{
		Make: func(accept func(*column.Batch) (*column.Batch, error), time plan.EventTime) operators.Operator {
			return &rowWriter{forms: column.Forms(p.types), accept: accept, time: time}
		},
		Added: func(n *jobgraph.Node) {
			if t.ports[n] = p; t.batch() { // a batch sink expects no checkpoint before its end
				n.Collects = []int{0}
			}
		},
	}}, nil
}
