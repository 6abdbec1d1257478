package bind

import (
	"fmt"
	"slices"
	"strings"

	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/sql/ast"
	"github.com/weirstream/weir/sql/internal/contract"
	"github.com/weirstream/weir/sql/internal/logical"
	"github.com/weirstream/weir/sql/internal/syntax"
	"github.com/weirstream/weir/sql/types"
)

// scan plans the reading of a table: its columns, computed ones too, and its watermark.
func (p *pass) scan(t *contract.Relation, ref *ast.TableRef) (*logical.Node, error) {
	name := strings.Join(t.Path, ".")
	shown, _ := p.needs.columns(t.Table)
	id := name + syntax.Digest(ref.Hints, syntax.Unresolved) + fmt.Sprint(names(shown))
	if n := p.scans[id]; n != nil && (!p.joinOperands[ref] || !isIndexed(n)) {
		return n, nil
	}
	if t.Connector == nil {
		return nil, at(ref, "table %s cannot be read: it has no connector", name)
	}
	from, err := t.Connector.Scan()
	if err != nil {
		return nil, at(ref, "table %s cannot be read: %s", name, err)
	}
	if from.Mirrored {
		return p.mirror(t, ref, from)
	}
	if from.Step != nil {
		n, err := p.fed(t, ref, from)
		if err != nil {
			return nil, err
		}
		p.scans[id] = p.Materialize(n)
		return p.scans[id], nil
	}
	p.noteShared(t, ref, from.Shared)
	read, needed := p.withoutCalls(t, from.Changelog != contract.Appends)
	n, err := p.newScan(read, ref, from, needed)
	if err != nil {
		return nil, err
	}
	if from.Changelog == contract.Upserts || n.Updating && p.Settings.Duplicates && n.UniqueKeys != nil {
		if n, err = p.normalize(n, ref, from); err != nil {
			return nil, err
		}
	}
	if read != t {
		if n, err = p.withCalls(n, t, shown); err != nil {
			return nil, err
		}
	}
	p.scans[id] = p.Materialize(n)
	return p.scans[id], nil
}

// noteShared makes the tables that share a source read all their columns, in the next pass. A job that resumes with another query then
// finds the state of their rows, and need not read their snapshots again. log may be nil.
func (p *pass) noteShared(t *contract.Relation, ref *ast.TableRef, log *contract.SharedScan) {
	if log == nil || p.needs.all || p.Settings.NarrowScans {
		return
	}
	key := log.Server + " " + log.Log
	if p.logs[key] == nil {
		p.logs[key] = map[string]*ast.CreateTable{}
	}
	p.logs[key][strings.Join(t.Path, ".")+syntax.Digest(ref.Hints, syntax.Unresolved)] = t.Table
	if len(p.logs[key]) == 1 && !log.Always && !p.Settings.SharedCapture {
		return
	}
	for _, table := range p.logs[key] {
		for _, c := range table.Columns {
			p.needs.names[c.Name] = true
		}
	}
}

// isIndexed reports whether n is the scan of a table whose keys can be looked up.
func isIndexed(n *logical.Node) bool { return n.Scan() != nil && n.Scan().From.Indexed }

// newScan creates a source of the columns that are needed of a table.
func (p *pass) newScan(t *contract.Relation, ref *ast.TableRef, from *contract.Scan, needs *needs) (*logical.Node, error) {
	name := strings.Join(t.Path, ".")
	shown, needed := needs.columns(t.Table)
	var columns []contract.Column
	var read []logical.Field
	var metadata []bool
	for _, c := range needed {
		columns, read = append(columns, connectorColumn(c)), append(read, logical.Field{Name: c.Name, Type: c.Type})
		inKey := t.Table.PrimaryKey != nil && slices.Contains(t.Table.PrimaryKey.Columns, c.Name) // and so the same in a retraction
		metadata = append(metadata, c.Metadata && !inKey)
	}
	source, err := from.Source(columns)
	if err == nil {
		err = source.Check()
	}
	if err != nil {
		return nil, at(ref, "table %s cannot be read: %s", name, err)
	}
	spec := &logical.ScanOp{Relation: t, Ref: ref, From: from, Read: columns}
	spec.Source, spec.KeyDeletes = source, from.Changelog != contract.Appends && t.Table.PrimaryKey != nil
	if len(ref.Hints) > 0 {
		spec.Hints = logical.ShortHash(syntax.Digest(ref.Hints, syntax.Unresolved))
	}
	n := &logical.Node{
		Kind: logical.KindTableScan, Text: name, Op: spec,
		State: logical.State{Description: fmt.Sprintf(logical.ScanState, name)},
	}
	sc := scopeOfTable(t, read)
	for _, c := range shown {
		b := logical.Bound{}
		if c.As == nil {
			at := sc.leaves[0].named(c.Name)[0]
			b = logical.Plain(at, read[at])
		} else if b, err = p.bind(c.As, sc); err != nil {
			return nil, err
		}
		b.Field.Name, b.Field.Lineage = c.Name, t.Path[len(t.Path)-1]+"."+c.Name
		n.Columns, n.Expressions = append(n.Columns, b.Field), append(n.Expressions, b.X)
		spec.Unstable = append(spec.Unstable, logical.IsVolatile(b.X, metadata))
	}
	if err := p.watermark(t.Table, n, spec); err != nil {
		return nil, err
	}
	n.UniqueKeys, n.Updating = primaryKey(t.Table, n), from.Changelog != contract.Appends
	return n, nil
}

// names are those of columns.
func names(columns []ast.ColumnDef) (all []string) {
	for _, c := range columns {
		all = append(all, c.Name)
	}
	return all
}

// watermark has the source make the table's watermarks, and its column a time attribute.
func (p *pass) watermark(t *ast.CreateTable, n *logical.Node, spec *logical.ScanOp) error {
	w := t.Watermark
	if w == nil {
		return nil
	}
	sc := &scope{leaves: []leaf{{alias: t.Name.Last(), columns: n.Columns}}}
	f, ok, err := sc.lookup(w.Column)
	switch {
	case err != nil:
		return err
	case !ok:
		return at(w, "WATERMARK FOR %s: there is no such column", w.Column.Last())
	case len(f.rest) > 0:
		return at(w, "WATERMARK FOR cannot use a field of a row: make it a computed column first")
	}
	b, err := p.bind(w.As, sc)
	if err != nil {
		return err
	}
	if !b.Field.Type.IsTimestamp() && f.field.Type.IsTimestamp() {
		return at(w.As, "a watermark must be a timestamp, and this is %v: write %s - INTERVAL '5' SECOND", b.Field.Type, f.field.Name)
	}
	n.Columns = slices.Clone(n.Columns)
	n.Columns[f.column].Time = logical.Rowtime
	spec.Rowtime, spec.TimeType = f.column, b.Field.Type
	if !p.Settings.Batch {
		spec.WatermarkExpr = b.X
		if e, ok := w.As.(*ast.Binary); ok && e.Op == "-" && sc.digest(e.L) == sc.digest(numbered(w.At, f.column)) {
			if delay, err := p.milliseconds(e.R); err == nil { // the usual form needs no work for each row
				spec.WatermarkExpr, spec.Delay = logical.Plain(f.column, f.field).X, flow.Time(delay)
			}
		}
	}
	spec.Idleness = p.Settings.Idleness
	for _, o := range t.Options {
		if o.Key != "scan.watermark.idle-timeout" {
			continue
		}
		if spec.Idleness, err = types.ParseDuration(o.Value); err != nil {
			return fmt.Errorf("table %s: '%s' is %q: %w", n.Text, o.Key, o.Value, err)
		}
	}
	return nil
}

// primaryKey is the key of a table as unique columns.
func primaryKey(t *ast.CreateTable, n *logical.Node) [][]int {
	if t.PrimaryKey == nil {
		return nil
	}
	var key []int
	for _, name := range t.PrimaryKey.Columns {
		key = append(key, slices.IndexFunc(n.Columns, func(f logical.Field) bool { return f.Name == name }))
	}
	return [][]int{key}
}

// normalize makes a changelog of all ops of rows that come by key.
func (p *pass) normalize(in *logical.Node, ref *ast.TableRef, from *contract.Scan) (*logical.Node, error) {
	if len(in.UniqueKeys) == 0 {
		return nil, at(ref, "%s is read by primary key, and has none: declare PRIMARY KEY (…) NOT ENFORCED", in.Text)
	}
	spec := &logical.NormalizeOp{Types: in.Types(), Key: in.UniqueKeys[0], TTL: flow.Duration(p.Settings.TTL)}
	spec.Upserts, spec.MarksInserts = from.Changelog == contract.Upserts, from.MarksInserts || from.Changelog != contract.Upserts
	key := logical.ColumnNames(in, spec.Key)
	n := &logical.Node{
		Kind: logical.KindChangelogNormalize, Text: fmt.Sprintf(logical.NormalizeText, key),
		Inputs: []*logical.Node{in}, Columns: in.Columns, Op: spec, Updating: true, UniqueKeys: in.UniqueKeys,
		State: logical.State{Description: fmt.Sprintf(logical.NormalizeState, in.Text), TTLs: []flow.Time{spec.TTL}},
	}
	n.KeyBy(spec.Key)
	return n, nil
}

// withKeyMetadata extends the primary key of a table by its key metadata. It appends columns that are not declared.
func withKeyMetadata(r *contract.Relation) *contract.Relation {
	c, ok := r.Connector.(contract.MetadataKeyed)
	if !ok || r.Table.PrimaryKey == nil || len(c.KeyMetadata()) == 0 {
		return r
	}
	extended, table, key := *r, *r.Table, *r.Table.PrimaryKey
	extended.Table, table.PrimaryKey = &table, &key
	for _, metadata := range c.KeyMetadata() {
		at := slices.IndexFunc(table.Columns, func(c ast.ColumnDef) bool { return connectorColumn(c).Metadata == metadata })
		if at < 0 {
			at = len(table.Columns)
			table.Columns = append(slices.Clip(table.Columns), ast.ColumnDef{
				Name: "$" + metadata, Type: types.Of(types.Varchar), Metadata: true, Virtual: true, MetadataKey: metadata,
			})
		}
		key.Columns = append(slices.Clip(key.Columns), table.Columns[at].Name)
	}
	return &extended
}

// declaredOnly drops the columns that withKeyMetadata has appended to a scan.
func (p *pass) declaredOnly(n *logical.Node, t *ast.CreateTable) *logical.Node {
	declared := names(t.Columns)
	if first := slices.IndexFunc(n.Columns, func(f logical.Field) bool { return !slices.Contains(declared, f.Name) }); first > 0 {
		return p.Pick(n, logical.UpTo(first))
	}
	return n
}
