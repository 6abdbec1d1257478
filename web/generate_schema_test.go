package web

import (
	"cmp"
	"encoding/json"
	"go/ast"
	"go/parser"
	"go/token"
	"maps"
	"path/filepath"
	"reflect"
	"regexp"
	"strconv"
	"strings"
	"testing"
)

// This file describes Go types as schemas of openapi.yaml. A field is required unless it has omitempty. Descriptions are
// the comments in the source. Three tags restrict the values of a field, or those of its map:
//
//	enum:"a,b"     one of these strings
//	range:"0,1"    a number within these bounds
//	schema:"name"  an entry of restrictions

// restrictions are by the value of the tag schema, or by the name of a string type.
var restrictions = map[string]object{
	"hexID":         {"pattern": "^[0-9a-f]{32}$"},
	"time":          {"description": "(milliseconds since the epoch)"},
	"nullable":      {"nullable": true},
	"flinkJobState": enum("INITIALIZING,CREATED,RUNNING,FAILING,FAILED,CANCELLING,CANCELED,FINISHED,RESTARTING,SUSPENDED,RECONCILING"),
	"SubtaskState":  enum("CREATED,SCHEDULED,DEPLOYING,RUNNING,FINISHED,CANCELING,CANCELED,FAILED,RECONCILING,INITIALIZING"),
	"JobState": enum("CREATED,WAITING_FOR_SLOTS,DEPLOYING,RUNNING,RESTARTING,DRAINING,STOPPING,COMMITTING,CANCELLING,FAILING," +
		"FINISHED,STOPPED,CANCELLED,FAILED"),
}

func enum(values string) object { return object{"enum": strings.Split(values, ",")} }

// schemaNames are the published names that are not those of their Go types. Generated clients depend on them.
var schemaNames = map[string]string{
	"Bounds": "FlinkBounds", "Decision": "ScalingDecision", "flinkRescale": "FlinkRescaleDetails", "flinkPhase": "FlinkRescalePhase",
	"flinkVertexRescale": "FlinkRescaleVertex", "flinkSlotRescale": "FlinkRescaleSlots",
	"flinkRescaleOverview": "FlinkRescalesOverview", "flinkRescaleSummary": "FlinkRescalesSummary", "sqlRequest": "SQLRequest",
	"flinkRescaleList": "FlinkRescalesHistory", "flinkRescaleConfig": "FlinkRescalesConfig",
}

// lenient are the bodies in which Flink's clients send fields that Weir ignores.
var lenient = map[reflect.Type]bool{reflect.TypeFor[flinkRunBody](): true, reflect.TypeFor[disposalBody](): true}

// schemas collects the schemas of named types.
type schemas struct {
	t       *testing.T
	named   object
	types   map[string]reflect.Type // by the keys of named
	sources map[string]*source      // by import path
}

// source is what reflection does not know about the types of a package.
type source struct {
	comments  map[string]string   // by Type or Type.Field
	constants map[string][]string // the values of string constants, by their type
}

func newSchemas(t *testing.T) *schemas {
	return &schemas{t: t, named: object{}, types: map[string]reflect.Type{}, sources: map[string]*source{}}
}

// of returns the schema of t, or a reference to it.
func (g *schemas) of(t reflect.Type) object {
	switch {
	case t.Kind() == reflect.Pointer:
		return g.of(t.Elem())
	case t == reflect.TypeFor[json.RawMessage](): // an entry of state
		return object{"type": "object", "additionalProperties": object{}}
	case t == reflect.TypeFor[[]byte]():
		return object{"type": "string", "format": "byte"}
	case t.PkgPath() == "" || t.Kind() <= reflect.Float64: // unnamed, or a boolean or number
		return g.inline(t)
	}
	name := cmp.Or(schemaNames[t.Name()], capitalized(t.Name()))
	if other := g.types[name]; other == nil {
		g.types[name] = t
		o := g.inline(t)
		describe(o, sentence(g.source(t).comments[t.Name()], t.Name(), name))
		g.named[name] = o
	} else if other != t {
		g.t.Fatalf("%v and %v have the same schema name: add one to schemaNames", t, other)
	}
	return object{"$ref": "#/components/schemas/" + name}
}

func (g *schemas) inline(t reflect.Type) object {
	switch t.Kind() {
	case reflect.Struct:
		o := object{"type": "object", "properties": object{}}
		if !lenient[t] {
			o["additionalProperties"] = false
		}
		g.addFields(o, t)
		return o
	case reflect.Map:
		return object{"type": "object", "additionalProperties": g.of(t.Elem())}
	case reflect.Slice:
		return object{"type": "array", "items": g.of(t.Elem())}
	case reflect.String:
		o := object{"type": "string"}
		if t.PkgPath() != "" && g.source(t).constants[t.Name()] != nil {
			o["enum"] = g.source(t).constants[t.Name()]
		}
		maps.Copy(o, restrictions[t.Name()])
		return o
	case reflect.Bool:
		return object{"type": "boolean"}
	case reflect.Int, reflect.Int32, reflect.Int64, reflect.Uint32, reflect.Uint64:
		return object{"type": "integer", "format": "int64"}
	case reflect.Float32, reflect.Float64:
		return object{"type": "number"}
	case reflect.Interface:
		return object{}
	}
	g.t.Fatalf("%v has no schema", t)
	return nil
}

// addFields adds the fields of t to o, including those of embedded structs.
func (g *schemas) addFields(o object, t reflect.Type) {
	for f := range t.Fields() {
		name, options, _ := strings.Cut(f.Tag.Get("json"), ",")
		if f.Anonymous && name == "" {
			g.addFields(o, f.Type)
			continue
		}
		if !f.IsExported() || name == "-" {
			continue
		}
		name = cmp.Or(name, f.Name)
		p := g.restricted(f.Type, f.Tag)
		describe(p, sentence(g.source(t).comments[t.Name()+"."+f.Name], f.Name, name))
		o["properties"].(object)[name] = withoutSiblings(p)
		if required, _ := o["required"].([]string); !strings.HasPrefix(options, "omit") {
			o["required"] = append(required, name)
		}
	}
}

// restricted is the schema of a field with its tags.
func (g *schemas) restricted(t reflect.Type, tag reflect.StructTag) object {
	if t.Kind() == reflect.Map && t.Name() == "" {
		return object{"type": "object", "additionalProperties": withoutSiblings(g.restricted(t.Elem(), tag))}
	}
	o := g.of(t)
	if name := tag.Get("schema"); name != "" && restrictions[name] == nil {
		g.t.Fatalf("%s: add %s to restrictions", tag, name)
	}
	maps.Copy(o, restrictions[tag.Get("schema")])
	if values := tag.Get("enum"); values != "" {
		maps.Copy(o, enum(values))
	}
	if lo, hi, found := strings.Cut(tag.Get("range"), ","); found {
		for key, text := range map[string]string{"minimum": lo, "maximum": hi} {
			var err error
			if o[key], err = strconv.Atoi(text); err != nil {
				g.t.Fatalf("%s: %v", tag, err)
			}
		}
	}
	return o
}

// withoutSiblings moves a reference into allOf if it has other keys beside it, which OpenAPI 3.0 would ignore.
func withoutSiblings(o object) object {
	if ref := o["$ref"]; ref != nil && len(o) > 1 {
		o["allOf"] = []object{{"$ref": ref}}
		delete(o, "$ref")
	}
	return o
}

func describe(o object, text string) {
	if unit, _ := o["description"].(string); text != "" {
		o["description"] = strings.TrimSpace(text + " " + unit)
	}
}

var copula = regexp.MustCompile(`^ (is|are) `)

// sentence turns the comment of goName into the description of name: "Size is in bytes" becomes "In bytes".
func sentence(comment, goName, name string) string {
	text := strings.Join(strings.Fields(comment), " ")
	rest, found := strings.CutPrefix(text, goName)
	switch {
	case text == "":
		return ""
	case found && copula.MatchString(rest):
		return capitalized(copula.ReplaceAllString(rest, ""))
	case found && strings.IndexAny(rest, " ,:") == 0:
		return name + rest
	}
	return capitalized(text)
}

func capitalized(s string) string { return strings.ToUpper(s[:1]) + s[1:] }

// source parses the package of t, which is in this module.
func (g *schemas) source(t reflect.Type) *source {
	if s := g.sources[t.PkgPath()]; s != nil {
		return s
	}
	s := &source{comments: map[string]string{}, constants: map[string][]string{}}
	g.sources[t.PkgPath()] = s
	files, _ := filepath.Glob("../" + strings.TrimPrefix(t.PkgPath(), "github.com/weirstream/weir/") + "/*.go") // the pattern is valid
	for _, name := range files {
		if strings.HasSuffix(name, "_test.go") {
			continue
		}
		file, err := parser.ParseFile(token.NewFileSet(), name, nil, parser.ParseComments|parser.SkipObjectResolution)
		if err != nil {
			g.t.Fatal(err)
		}
		for _, d := range file.Decls {
			if d, ok := d.(*ast.GenDecl); ok {
				s.add(d)
			}
		}
	}
	return s
}

func (s *source) add(d *ast.GenDecl) {
	for _, spec := range d.Specs {
		switch spec := spec.(type) {
		case *ast.TypeSpec:
			s.comments[spec.Name.Name] = cmp.Or(spec.Doc.Text(), d.Doc.Text())
			if st, ok := spec.Type.(*ast.StructType); ok {
				for _, f := range st.Fields.List {
					for _, name := range f.Names {
						s.comments[spec.Name.Name+"."+name.Name] = cmp.Or(f.Doc.Text(), f.Comment.Text())
					}
				}
			}
		case *ast.ValueSpec:
			if kind, ok := spec.Type.(*ast.Ident); ok && d.Tok == token.CONST && len(spec.Values) == 1 {
				if value, ok := spec.Values[0].(*ast.BasicLit); ok && value.Kind == token.STRING {
					s.constants[kind.Name] = append(s.constants[kind.Name], strings.Trim(value.Value, `"`))
				}
			}
		}
	}
}
