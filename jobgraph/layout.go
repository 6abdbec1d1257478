package jobgraph

import (
	"reflect"
	"strconv"
	"strings"

	"github.com/weirstream/weir/codec"
)

// Layout is what a type of records is made of: the type itself first, then every named type that is found in it, in the
// order in which they are come across. There are no addresses in it and no map: the same source gives the same layout in
// every binary (I4).
type Layout []Shape

// Shape is one type of a Layout.
type Shape struct {
	// Name is the type, as main.Click or []string.
	Name string `json:"name"`
	// Struct says that the type is a struct, of Fields.
	Struct bool    `json:"struct,omitempty"`
	Fields []Field `json:"fields,omitempty"`
	// Of is what a type is made of that is no struct; "" where Name says that already.
	Of string `json:"of,omitempty"`
}

// Field is one field of a struct. Those named _ are left out, as codecs leave them out.
type Field struct {
	Name string `json:"name"`
	Type string `json:"type"`
	// Tag is the name under which MessagePack stores the field, where that is another.
	Tag string `json:"tag,omitempty"`
}

func (f Field) String() string {
	s := f.Name + " " + f.Type
	if f.Tag != "" {
		s += " " + strconv.Quote(f.Tag)
	}
	return s
}

// String is the layout in one line: equal lines, equal layouts.
func (l Layout) String() string {
	var b strings.Builder
	for i, s := range l {
		if i > 0 {
			b.WriteString(", ")
		}
		b.WriteString(s.String())
	}
	return b.String()
}

func (s Shape) String() string {
	switch {
	case s.Struct:
		fields := make([]string, len(s.Fields))
		for i, f := range s.Fields {
			fields[i] = f.String()
		}
		return strings.TrimSpace(s.Name + " struct{" + strings.Join(fields, ";") + "}")
	case s.Of != "":
		return s.Name + " " + s.Of
	}
	return s.Name
}

// inside is the type expression to look for named types in.
func (s Shape) inside() string {
	if s.Of != "" {
		return s.Of
	}
	return s.Name
}

// LayoutOf describes t.
func LayoutOf(t reflect.Type) Layout {
	p := painter{names: map[reflect.Type]string{}, taken: map[string]int{}}
	name := p.name(t)
	if len(p.layout) == 0 || p.layout[0].Name != name { // t has no name of its own: it comes first all the same
		root := Shape{Name: name}
		if t.Kind() == reflect.Struct {
			root = Shape{Struct: true, Fields: p.fields(t)}
		}
		p.layout = append(Layout{root}, p.layout...)
	}
	return p.layout
}

// addedTag marks a field that a release has added to one of Weir's own records, as in `weiradded:"0.6"`. It is in no layout, so that
// running jobs keep their fingerprints. The record's codec must read the earlier form, or have another fingerprint.
const addedTag = "weiradded"

// painter walks a type. It ends although types may be made of themselves, because each named type is walked once.
type painter struct {
	layout Layout
	names  map[reflect.Type]string
	taken  map[string]int // how many types have a name: those declared within functions may share one
}

// name is what t is called; its first use adds the shape of a type that has a name of its own.
func (p *painter) name(t reflect.Type) string {
	if t.PkgPath() != "" {
		return p.named(t)
	}
	switch t.Kind() {
	case reflect.Pointer:
		return "*" + p.name(t.Elem())
	case reflect.Slice:
		return "[]" + p.name(t.Elem())
	case reflect.Array:
		return "[" + strconv.Itoa(t.Len()) + "]" + p.name(t.Elem())
	case reflect.Map:
		return "map[" + p.name(t.Key()) + "]" + p.name(t.Elem())
	case reflect.Struct:
		return Shape{Struct: true, Fields: p.fields(t)}.String()
	}
	return t.String() // of the language, or an interface, function or channel, which no codec looks into
}

func (p *painter) named(t reflect.Type) string {
	if name, known := p.names[t]; known {
		return name
	}
	name := withoutNumber(codec.TypeName(t))
	p.taken[name]++
	if n := p.taken[name]; n > 1 {
		name += "#" + strconv.Itoa(n)
	}
	p.names[t] = name
	at := len(p.layout)
	p.layout = append(p.layout, Shape{Name: name})
	s := Shape{Name: name}
	switch {
	case opaque(t):
	case t.Kind() == reflect.Struct:
		s.Struct, s.Fields = true, p.fields(t)
	default:
		s.Of = p.underlying(t)
	}
	p.layout[at] = s
	return name
}

func (p *painter) fields(t reflect.Type) []Field {
	var fields []Field
	for i := range t.NumField() {
		f := t.Field(i)
		if f.Name == "_" || f.Tag.Get(addedTag) != "" {
			continue
		}
		tag, _, _ := strings.Cut(f.Tag.Get("msgpack"), ",")
		fields = append(fields, Field{Name: f.Name, Type: p.name(f.Type), Tag: tag})
	}
	return fields
}

// underlying is what a named type that is no struct is defined as.
func (p *painter) underlying(t reflect.Type) string {
	switch t.Kind() {
	case reflect.Pointer:
		return "*" + p.name(t.Elem())
	case reflect.Slice:
		return "[]" + p.name(t.Elem())
	case reflect.Array:
		return "[" + strconv.Itoa(t.Len()) + "]" + p.name(t.Elem())
	case reflect.Map:
		return "map[" + p.name(t.Key()) + "]" + p.name(t.Elem())
	}
	return t.Kind().String()
}

// opaque reports whether what t is made of is the business of Go's library alone: it may be another in another release.
func opaque(t reflect.Type) bool {
	return t.PkgPath() == "unique" || t.PkgPath() == "time" && t.Name() == "Time"
}

// withoutNumber takes off the numbers that the compiler gives to types declared within generic functions: they change with
// what else is in the package.
func withoutNumber(name string) string {
	var b strings.Builder
	for {
		before, after, found := strings.Cut(name, "·")
		b.WriteString(before)
		if !found {
			return b.String()
		}
		name = strings.TrimLeft(after, "0123456789")
	}
}

// differences says in what b's layout is another than a's, each with the path of the field that differs.
func (l Layout) differences(other Layout) []string {
	if l.String() == other.String() {
		return nil
	}
	if len(l) == 0 || len(other) == 0 {
		return []string{quoted(l.String()) + " vs " + quoted(other.String())}
	}
	c := comparer{a: l.byName(), b: other.byName(), seen: map[[2]string]bool{}}
	c.shapes("", &l[0], &other[0])
	if len(c.found) == 0 { // two types of one name that changed places, or the like
		return []string{quoted(l.String()) + " vs " + quoted(other.String())}
	}
	return c.found
}

func quoted(s string) string {
	if s == "" {
		return "none"
	}
	return s
}

func (l Layout) byName() map[string]*Shape {
	m := make(map[string]*Shape, len(l))
	for i := range l {
		m[l[i].Name] = &l[i]
	}
	return m
}

type comparer struct {
	a, b  map[string]*Shape
	seen  map[[2]string]bool
	found []string
}

// shapes compares what two types are made of. path leads to them from the record; it is empty for the record itself.
func (c *comparer) shapes(path string, a, b *Shape) {
	pair := [2]string{a.Name, b.Name}
	if c.seen[pair] {
		return
	}
	c.seen[pair] = true
	if !a.Struct || !b.Struct {
		if a.String() != b.String() {
			c.add(path, a.String(), b.String())
		}
		c.within(path, a.inside(), b.inside())
		return
	}
	if a.Name != b.Name {
		c.add(path, a.Name, b.Name)
	}
	of := map[string]Field{}
	for _, f := range b.Fields {
		of[f.Name] = f
	}
	var order []string // of the fields that both have, as a has them
	for _, f := range a.Fields {
		g, both := of[f.Name]
		if !both {
			c.add(join(path, f.Name), f.Type, "none")
			continue
		}
		delete(of, f.Name)
		order = append(order, f.Name)
		c.field(join(path, f.Name), f, g)
	}
	at := 0
	moved := false
	for _, g := range b.Fields {
		if _, added := of[g.Name]; added {
			c.add(join(path, g.Name), "none", g.Type)
			continue
		}
		moved = moved || order[at] != g.Name
		at++
	}
	if moved {
		c.found = append(c.found, strings.TrimSpace("fields "+path)+" come in another order")
	}
}

func (c *comparer) field(path string, f, g Field) {
	if f.Tag != g.Tag {
		c.add(path, f.String(), g.String())
	} else if f.Type != g.Type {
		c.add(path, f.Type, g.Type)
	}
	c.within(path, f.Type, g.Type)
}

// within compares the named types within two types, as main.Item in []main.Item.
func (c *comparer) within(path, a, b string) {
	x, y := c.a[strings.TrimLeft(a, "[]*0123456789")], c.b[strings.TrimLeft(b, "[]*0123456789")]
	if x != nil && y != nil {
		c.shapes(path, x, y)
		return
	}
	if key, val, ok := mapTypes(a); ok {
		if k, v, both := mapTypes(b); both {
			c.within(path+"[key]", key, k)
			c.within(path+"[]", val, v)
		}
	}
}

// mapTypes takes map[K]V apart.
func mapTypes(name string) (key, val string, ok bool) {
	rest, ok := strings.CutPrefix(name, "map[")
	if !ok {
		return "", "", false
	}
	depth := 1
	for i, r := range rest {
		switch r {
		case '[':
			depth++
		case ']':
			if depth--; depth == 0 {
				return rest[:i], rest[i+1:], true
			}
		}
	}
	return "", "", false
}

func (c *comparer) add(path, a, b string) {
	if path != "" {
		path = "field " + path + " "
	}
	c.found = append(c.found, path+a+" vs "+b)
}

func join(path, field string) string {
	if path == "" {
		return field
	}
	return path + "." + field
}
