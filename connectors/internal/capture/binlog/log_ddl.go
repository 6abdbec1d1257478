package binlog

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	"github.com/weirstream/weir/connectors/internal/capture"
	"github.com/weirstream/weir/connectors/internal/capture/mysqltype"
	"github.com/weirstream/weir/connectors/internal/dbserver"
)

// A consumer that is a log gets the rows of every layout that a table has had, even if the catalog no longer shows that layout. A schema
// needs two things that a layout lacks: the arguments of the types, such as "(8,2)", and the key. This file reads both from the DDL into
// a capture.Declaration. atPosition then combines the declaration with the layout.

// declarationOf returns the type arguments and the key of t, from its declaration or else its last schema. The caller may modify the
// result.
func declarationOf(t *capture.Table) *capture.Declaration {
	d := &capture.Declaration{Sizes: map[string]string{}, Unique: t.UniqueKey}
	if t.Declared != nil {
		maps.Copy(d.Sizes, t.Declared.Sizes)
		d.Key, d.Unique = slices.Clone(t.Declared.Key), t.Declared.Unique
	} else if t.Definition != nil {
		for _, c := range t.Definition.Columns {
			d.Sizes[strings.ToLower(c.Name)] = capture.ArgumentsOf(c.Type)
		}
		d.Key = capture.KeyNames(t.Definition)
	}
	return d
}

// declare returns the declaration of a table after an ALTER TABLE. It is nil unless the consumer is a log, and one was known.
func (f *follower) declare(t *capture.Table, c tableChange) *capture.Declaration {
	if !f.Logs() || t.Declared == nil && t.Definition == nil {
		return nil
	}
	c.effective(t.Layout)
	d := declarationOf(t)
	applyChange(d, c)
	for _, change := range c.columns {
		inKey := slices.ContainsFunc(d.Key, func(name string) bool { return strings.EqualFold(name, change.to) })
		if d.Unique && inKey && change.definition != nil && !change.has("NOT", "NULL") { // an index that allows NULL is no key
			d.Key = nil
		}
	}
	for _, clause := range (&tokens{rest: c.clauses}).list() {
		if clause.accept("DROP") && (clause.accept("PRIMARY") || clause.next().isAny("INDEX", "KEY") && clause.next().text == "PRIMARY") {
			d.Key = nil
		}
	}
	for _, clause := range (&tokens{rest: c.clauses}).list() {
		if clause.accept("ADD") {
			addKeys(d, cmp.Or(clause.group(), clause).list(), nil)
		}
	}
	addColumnKeys(d, c.columns)
	return d
}

// declareNew returns the declaration of a table with the elements of a CREATE TABLE.
func declareNew(elements tokens) *capture.Declaration {
	d, columns := &capture.Declaration{Sizes: map[string]string{}}, elements
	var c tableChange
	c.addColumns(columns.list(), false)
	applyChange(d, c)
	addKeys(d, elements.list(), func(name string) bool {
		return slices.ContainsFunc(c.columns, func(c columnChange) bool { return strings.EqualFold(c.to, name) && c.has("NOT", "NULL") })
	})
	addColumnKeys(d, c.columns)
	for _, column := range c.columns {
		if d.Key == nil && (column.has("SERIAL") || column.has("UNIQUE") && column.has("NOT", "NULL")) {
			d.Key, d.Unique = []string{column.to}, true
		}
	}
	return d
}

// applyChange follows the changes of columns. As in the server, all old names refer to the table before them.
func applyChange(d *capture.Declaration, c tableChange) {
	sizes, key := maps.Clone(d.Sizes), slices.Clone(d.Key)
	for _, change := range c.columns {
		delete(d.Sizes, strings.ToLower(change.from))
		if at := slices.IndexFunc(key, func(name string) bool { return strings.EqualFold(name, change.from) }); at >= 0 {
			d.Key[at] = change.to
		}
	}
	d.Key = slices.DeleteFunc(d.Key, func(name string) bool { return name == "" })
	for _, change := range c.columns {
		if change.definition != nil {
			d.Sizes[strings.ToLower(change.to)] = change.size()
		} else if change.to != "" {
			d.Sizes[strings.ToLower(change.to)] = sizes[strings.ToLower(change.from)]
		}
	}
}

// addKeys sets the key of d from the constraints among the elements of a definition. If d has no key, a unique index stands in for one,
// provided that notNull holds for all its columns. With a nil notNull, only a primary key counts.
func addKeys(d *capture.Declaration, elements []*tokens, notNull func(column string) bool) {
	for _, element := range elements {
		if element.accept("CONSTRAINT") && !element.peek().isAny("PRIMARY", "UNIQUE") {
			element.next()
		}
		kind := element.next()
		for len(element.rest) > 0 && !element.peek().is("(") {
			element.next()
		}
		var names []string
		standsIn := kind.is("UNIQUE") && d.Key == nil && notNull != nil
		for _, part := range cmp.Or(element.group(), element).list() {
			name := part.next().text
			names, standsIn = append(names, name), standsIn && notNull(name) && part.group() == nil // a prefix rules it out
		}
		if kind.is("PRIMARY") || standsIn {
			d.Key, d.Unique = names, standsIn
		}
	}
}

// addColumnKeys finds a primary key that is declared with its column, where KEY is short for PRIMARY KEY.
func addColumnKeys(d *capture.Declaration, columns []columnChange) {
	for _, c := range columns {
		if c.has("PRIMARY") || c.has("KEY") && !c.has("UNIQUE", "KEY") {
			d.Key, d.Unique = []string{c.to}, false
		}
	}
}

// has reports whether the definition of a column has a sequence of words outside of parentheses.
func (c *columnChange) has(words ...string) bool {
	for p := (&tokens{rest: c.declared}); len(p.rest) > 0; {
		if p.accept(words...) {
			return true
		} else if p.group() == nil {
			p.next()
		}
	}
	return false
}

// size returns the arguments of the type in a column's definition, if they are numbers.
func (c *columnChange) size() (size string) {
	p := &tokens{rest: c.declared}
	p.skip("NATIONAL")
	if p.next().isAny("BOOL", "BOOLEAN") {
		return "(1)"
	}
	p.skip("VARYING", "VARCHAR", "PRECISION")
	arguments := p.group()
	if arguments == nil || c.definition.Labels != nil {
		return ""
	}
	for _, t := range arguments.rest {
		size += t.text
	}
	return "(" + size + ")"
}

// typeText spells a column's type as the catalog does, but without the display widths, which differ between servers.
func typeText(c *mysqltype.Column, size string) string {
	switch {
	case c.Labels != nil:
		quoted := make([]string, len(c.Labels))
		for i, label := range c.Labels {
			quoted[i] = dbserver.Enclose("'", label)
		}
		size = "(" + strings.Join(quoted, ",") + ")"
	case c.Type == "tinyint" && size == "(1)":
	case c.Type == "decimal" && !strings.Contains(size, ","):
		size = strings.TrimSuffix(cmp.Or(size, "(10)"), ")") + ",0)"
	case c.Type == "char", c.Type == "binary", c.Type == "bit":
		size = cmp.Or(size, "(1)")
	case strings.HasSuffix(c.Type, "int"), strings.HasSuffix(c.Type, "text"), strings.HasSuffix(c.Type, "blob"), c.Type == "year",
		c.Type == "float" && !strings.Contains(size, ","), size == "(0)" && !c.IsText() && !c.IsBytes():
		size = ""
	}
	if c.Unsigned {
		return c.Type + size + " unsigned"
	}
	return c.Type + size
}

// atPosition describes a table as the log has left it. A column whose type is that of the catalog, or else of the last schema, has its
// other properties from there. now is the catalog's table, and may be nil.
func (f *follower) atPosition(t *capture.Table, now *mysqlTable) *mysqlTable {
	d := declarationOf(t)
	then := &mysqlTable{
		RowOrigin: capture.RowOrigin{QualifiedName: t.QualifiedName, Of: f.Selection}, all: slices.Clone(t.Layout), charset: t.Charset,
	}
	then.partial = t.Partial
	var known []capture.ColumnSchema
	if now != nil {
		known, then.comment = now.details, now.comment
	}
	if t.Definition != nil {
		known = slices.Concat(known, t.Definition.Columns)
	}
	for i := range then.all {
		c := &then.all[i]
		described := capture.ColumnSchema{Type: typeText(c, d.Sizes[strings.ToLower(c.Name)])}
		if at := slices.IndexFunc(known, func(k capture.ColumnSchema) bool {
			var other mysqltype.Column
			(&tokens{rest: tokenize(k.Type)}).columnType(&other)
			return strings.EqualFold(k.Name, c.Name) && typeText(&other, capture.ArgumentsOf(k.Type)) == described.Type
		}); at >= 0 {
			described = known[at]
		}
		described.Name, described.Initial, c.Added = c.Name, nil, nil
		then.details = append(then.details, described)
	}
	for _, name := range d.Key {
		if at := then.all.Index(name); at >= 0 {
			then.key, then.unique, then.details[at].NotNull = append(then.key, then.all[at].Name), d.Unique, true
		}
	}
	return then
}
