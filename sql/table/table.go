package table

import (
	"fmt"
	"io"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/weirstream/weir/sql/ast"
	"github.com/weirstream/weir/sql/plan"
	"github.com/weirstream/weir/sql/types"
)

// Env is what connectors take from the session.
type Env struct {
	// Out and Err are where 'print' writes; nil is the process's own.
	Out, Err io.Writer
	// Zone is the session's; nil is UTC.
	Zone *time.Location
}

// Table is a table whose connector is being made.
type Table struct {
	Path []string
	Def  *ast.CreateTable
	Env  Env
	opts *options
}

// makers has the connectors by their names.
var makers = map[string]func(t *Table) (plan.Connector, error){}

func register(name string, f func(t *Table) (plan.Connector, error)) { makers[name] = f }

// New makes the connector of a table.
func New(path []string, def *ast.CreateTable, env Env) (plan.Connector, error) {
	o := newOptions(def.Options)
	old := o.values["connector.type"]
	upserts := old == "jdbc" || old == "elasticsearch" && o.values["update-mode"] == "upsert"
	if old != "" {
		o.values = modernized(o.values)
	}
	if !o.has("connector") {
		return nil, fmt.Errorf("it has no option 'connector'; write WITH ('connector' = '…'): there are %s", strings.Join(Connectors(), ", "))
	}
	name := o.values["connector"]
	o.connector = name
	f := makers[name]
	if f == nil {
		return nil, fmt.Errorf("there is no connector '%s'; there are %s", name, strings.Join(Connectors(), ", "))
	}
	if env.Out == nil {
		env.Out = os.Stdout
	}
	if env.Err == nil {
		env.Err = os.Stderr
	}
	if env.Zone == nil {
		env.Zone = time.UTC
	}
	o.ignored("scan.watermark.idle-timeout", "scan.watermark.emit.strategy") // watermarks are made by the planner's scan
	t := &Table{Path: path, Def: def, Env: env, opts: o}
	c, err := f(t)
	if failed := o.done(); failed != nil {
		return nil, failed
	}
	if upserts && err == nil {
		return keyedByQuery{c}, nil
	}
	return c, err
}

// Connectors are the names of all connectors, sorted.
func Connectors() []string {
	var names []string
	for n := range makers {
		names = append(names, n)
	}
	slices.Sort(names)
	return names
}

// physical are the columns that the table's data have: neither computed nor metadata.
func (t *Table) physical() []types.Field {
	var fields []types.Field
	for _, c := range t.Def.Columns {
		if c.As == nil && !c.Metadata {
			fields = append(fields, types.Field{Name: c.Name, Type: c.Type, Comment: c.Comment})
		}
	}
	return fields
}

// without is fields without those of the given names.
func without(fields []types.Field, names []string) []types.Field {
	return slices.DeleteFunc(slices.Clone(fields), func(f types.Field) bool { return slices.Contains(names, f.Name) })
}

func indexOf(fields []types.Field, name string) int {
	return slices.IndexFunc(fields, func(f types.Field) bool { return f.Name == name })
}

// sourceOnly and sinkOnly are halves of connectors that do one of both.
type sourceOnly struct{ name string }

func (s sourceOnly) Write(plan.Write) (*plan.Sink, error) {
	return nil, fmt.Errorf("the connector '%s' is only read", s.name)
}

type sinkOnly struct{ name string }

func (s sinkOnly) Scan() (*plan.Scan, error) {
	return nil, fmt.Errorf("the connector '%s' is only written", s.name)
}
