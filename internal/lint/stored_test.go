package lint

import (
	"fmt"
	"go/ast"
	"go/token"
	"maps"
	"os"
	"reflect"
	"slices"
	"strings"
	"testing"
	"testing/fstest"
)

// storedFile lists the field names and constants that released files contain. Its first lines describe its format.
const storedFile = "testdata/stored.txt"

// declaration is a type or constant of the repository. The value of a constant is nil if it repeats the previous expression.
type declaration struct {
	file     *File
	name     *ast.Ident
	value    ast.Expr
	typeName string // of a constant
}

// storedTypes finds the names that stored types, and the types of their fields, have in files. It reads only the syntax.
type storedTypes struct {
	repo      *Repo
	types     map[string]declaration // by folder and name, as in "sql/types.Kind"
	constants map[string]declaration
	custom    map[string]bool     // the types that encode themselves
	members   map[string][]string // by encoding and type, as in "json sql/types.Type"
	findings  []string
}

func newStoredTypes(r *Repo) *storedTypes {
	s := &storedTypes{
		repo: r, types: map[string]declaration{}, constants: map[string]declaration{}, custom: map[string]bool{}, members: map[string][]string{},
	}
	for _, f := range r.Files {
		if f.Test {
			continue
		}
		for _, d := range f.AST.Decls {
			switch d := d.(type) {
			case *ast.GenDecl:
				s.declare(f, d)
			case *ast.FuncDecl:
				if d.Recv != nil && (d.Name.Name == "MarshalJSON" || d.Name.Name == "MarshalText") {
					s.custom[typeKey(f, d.Recv.List[0].Type)] = true
				}
			}
		}
	}
	return s
}

func (s *storedTypes) declare(f *File, d *ast.GenDecl) {
	var typeName string
	for _, spec := range d.Specs {
		if t, ok := spec.(*ast.TypeSpec); ok {
			s.types[f.Dir+"."+t.Name.Name] = declaration{file: f, name: t.Name, value: t.Type}
		} else if v, ok := spec.(*ast.ValueSpec); ok && d.Tok == token.CONST {
			if v.Values != nil {
				typeName = typeKey(f, v.Type)
			}
			for i, name := range v.Names {
				c := declaration{file: f, name: name, typeName: typeName}
				if v.Values != nil {
					c.value = v.Values[i]
				}
				s.constants[f.Dir+"."+name.Name] = c
			}
		}
	}
}

// typeKey returns the folder and name of a named type or of a pointer to one, and "" for any other type.
func typeKey(f *File, e ast.Expr) string {
	switch e := e.(type) {
	case *ast.StarExpr:
		return typeKey(f, e.X)
	case *ast.Ident:
		return f.Dir + "." + e.Name
	case *ast.SelectorExpr:
		return strings.TrimPrefix(f.importNames()[fmt.Sprint(e.X)], module+"/") + "." + e.Sel.Name
	}
	return ""
}

func (s *storedTypes) report(at ast.Node, format string, args ...any) {
	p := s.repo.Fset.Position(at.Pos())
	s.findings = append(s.findings, fmt.Sprintf("%s:%d: ", p.Filename, p.Line)+fmt.Sprintf(format, args...))
}

// visit records the members of a type, and of all types that it contains.
func (s *storedTypes) visit(encoding, key string) {
	d, declared := s.types[key]
	if _, seen := s.members[encoding+" "+key]; seen || !declared || s.custom[key] {
		return
	}
	s.members[encoding+" "+key] = nil
	s.members[encoding+" "+key] = s.fields(encoding, d.file, d.value)
	s.visitConstants(key)
}

// visitConstants records the constants of a type.
func (s *storedTypes) visitConstants(key string) {
	if _, seen := s.members["const "+key]; seen || key == "flow.Time" { // its constants are durations, not kinds
		return
	}
	s.members["const "+key] = nil
	for _, name := range slices.Sorted(maps.Keys(s.constants)) {
		if c := s.constants[name]; c.typeName == key {
			s.members["const "+key] = append(s.members["const "+key], s.constant(c)...)
		}
	}
}

// constant returns "Name=value" for a constant whose value is a literal, and nothing for one that is computed.
func (s *storedTypes) constant(c declaration) []string {
	if literal, ok := c.value.(*ast.BasicLit); ok {
		return []string{c.name.Name + "=" + strings.ReplaceAll(literal.Value, " ", `\x20`)}
	}
	counts := c.value == nil
	if !counts {
		for n := range ast.Preorder(c.value) {
			counts = counts || fmt.Sprint(n) == "iota"
		}
	}
	if counts {
		s.report(c.name, "constant %s is stored, so it needs an explicit number instead of iota", c.name.Name)
	}
	return nil
}

// fields returns the stored names of a struct's fields, with those of embedded structs.
func (s *storedTypes) fields(encoding string, f *File, e ast.Expr) (names []string) {
	switch e := e.(type) {
	case *ast.ArrayType:
		s.fields(encoding, f, e.Elt)
	case *ast.MapType:
		s.fields(encoding, f, e.Key)
		s.fields(encoding, f, e.Value)
	case *ast.StructType:
		for _, field := range e.Fields.List {
			names = append(names, s.field(encoding, f, field)...)
		}
	case *ast.StarExpr, *ast.Ident, *ast.SelectorExpr:
		s.visit(encoding, typeKey(f, e))
		return s.members[encoding+" "+typeKey(f, e)]
	}
	return names
}

func (s *storedTypes) field(encoding string, f *File, field *ast.Field) (names []string) {
	var tag string
	if field.Tag != nil {
		tag, _, _ = strings.Cut(reflect.StructTag(strings.Trim(field.Tag.Value, "`")).Get(encoding), ",")
	}
	if tag == "-" || field.Names != nil && !slices.ContainsFunc(field.Names, (*ast.Ident).IsExported) {
		return nil
	}
	inner := s.fields(encoding, f, field.Type)
	if tag != "" {
		return []string{tag}
	} else if field.Names == nil {
		return inner
	}
	for _, name := range field.Names {
		s.report(name, "field %s is stored, so it needs an explicit name in its %s tag", name.Name, encoding)
		names = append(names, name.Name)
	}
	return names
}

// check compares the source with the lines of a list.
func (s *storedTypes) check(list string) {
	for line := range strings.Lines(list) {
		words := strings.Fields(line)
		if len(words) < 2 || words[0] == "#" {
			continue
		}
		encoding, key, released := words[0], words[1], words[2:]
		label := encoding + " " + key
		if c, untyped := s.constants[key]; untyped && encoding == "const" {
			s.members[label] = s.constant(c)
		} else if _, declared := s.types[key]; !declared {
			s.findings = append(s.findings, fmt.Sprintf("%s: %s is gone; if it has moved or has another name, correct its line", storedFile, key))
			continue
		} else if encoding == "const" {
			s.visitConstants(key)
		} else {
			s.visit(encoding, key)
		}
		for _, member := range released {
			if !slices.Contains(s.members[label], member) {
				s.findings = append(s.findings, fmt.Sprintf("%s: %s has lost %s, which the files of a release contain", storedFile, key, member))
			}
		}
	}
}

// TestStoredNames fails if a stored field gets another name, or a stored constant another value.
func TestStoredNames(t *testing.T) {
	r, err := repository()
	if err != nil {
		t.Fatal(err)
	}
	list, err := os.ReadFile(storedFile)
	if err != nil {
		t.Fatal(err)
	}
	s := newStoredTypes(r)
	s.check(string(list))
	for _, finding := range s.findings {
		t.Error(finding)
	}
	if !*rewrite || t.Failed() {
		return
	}
	text, _, _ := strings.Cut(string(list), "\n\n")
	text += "\n\n"
	for _, label := range slices.Sorted(maps.Keys(s.members)) {
		if members := s.members[label]; len(members) > 0 {
			text += label + " " + strings.Join(members, " ") + "\n"
		}
	}
	if err := os.WriteFile(storedFile, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
}

func TestStoredNamesNoticeChanges(t *testing.T) {
	const source = "package x\ntype state struct { inner; Kinds []Kind `json:\"kinds\"` }\ntype inner struct { N int `json:\"n\"` }\n" +
		"type Kind int\nconst (\nA Kind = 0\nB Kind = 1\n)\nconst marker = 7\ntype Op int\nconst Add Op = 5\n"
	const list = "json x.state n kinds\nconst x.Kind A=0 B=1\nconst x.marker marker=7\nconst x.Op Add=5\n"
	for _, c := range []struct{ old, changed, want string }{
		{"N int", "Renamed int", ""},
		{"inner;", "inner; Added int `json:\"added\"`; private int;", ""},
		{`"n"`, `"m"`, "x.state has lost n,"},
		{"inner;", "Inner inner `json:\"inner\"`;", "x.state has lost n,"},
		{"inner;", "inner; Added int;", "x/x.go:2: field Added is stored"},
		{"B Kind = 1", "B Kind = 2", "x.Kind has lost B=1,"},
		{"B Kind = 1", "B Kind = 1\nC Kind = iota", "x/x.go:8: constant C is stored"},
		{"= 5", "= 6", "x.Op has lost Add=5,"},
		{"= 7", "= 8", "x.marker has lost marker=7,"},
		{"type state", "type other", "x.state is gone"},
	} {
		r, err := Load(fstest.MapFS{"x/x.go": {Data: []byte(strings.Replace(source, c.old, c.changed, 1))}})
		if err != nil {
			t.Fatal(err)
		}
		s := newStoredTypes(r)
		s.check(list)
		if got := strings.Join(s.findings, "\n"); !strings.Contains(got, c.want) || c.want == "" && got != "" {
			t.Errorf("with %q the findings are %q, want %q", c.changed, got, c.want)
		}
	}
}
