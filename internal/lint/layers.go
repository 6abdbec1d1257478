package lint

import (
	"go/token"
	"slices"
	"strings"
)

// layers lists the top-level folders from the bottom up. A package imports its own top-level folder, and those that are
// named before it. So a new package needs no entry, and folders cannot import each other in a circle.
//
// The exception is connectors, which has two places. Its toolkit is below the engine, which reads and writes through
// it. All else in it is above sql, whose interfaces it implements. Neither part can move, because programs import both.
var layers = []struct {
	name    string
	folders []string
}{
	{"ground", []string{"flow", "internal", "codec", "timeservice", "metrics"}},
	{"storage", []string{"filesystem", "state", toolkitPlace}},
	{"dataflow", []string{"operators", "jobgraph", "stream"}},
	{"runtime", []string{"checkpoint", "savepoint", "cluster", "scheduler", "security", "actors", "local", "sim"}},
	{"libraries", []string{"iterate", "graph", "cep", "ml", "python", "sql", "table", "jars"}},
	{"connectors", []string{"connectors"}},
	{"server", []string{"web", "node"}},
	{"programs", []string{"examples", "bench", "chaos", "cmd"}},
}

// builtin lists the built-in connectors. A program that imports only sql has them, so the bundle of sql imports it.
const builtin = "connectors/builtin"

// pipelines joins a source to a sink, so it may import both.
const pipelines = "connectors/pipeline"

const toolkitPlace = "the toolkit of connectors"

// toolkit is the contract of connectors, and what the engine and all connectors share. It talks to no server.
var toolkit = []string{
	"connectors", "connectors/blackhole", "connectors/connectortest", "connectors/deadletter", "connectors/files", "connectors/format",
	"connectors/format/avro", "connectors/format/parquet", "connectors/format/protobuf", "connectors/framing", "connectors/generator",
	"connectors/kit", "connectors/memory", "connectors/print", "connectors/tlsconfig", "connectors/internal/schemaregistry",
	"sql/types", // of the columns of Parquet files
}

// never lists imports that the layers would allow.
var never = map[string][]string{
	"sql": {"scheduler", "cluster", "actors", "checkpoint"},
	"cep": {"scheduler", "cluster", "actors", "checkpoint"},
	"web": {"actors"}, // over an interface
}

// place is where a package stands in the layers.
type place struct {
	folder string // an entry of layers
	layer  string // "" if the folder has no entry
	height int    // the number of entries before it
}

func placeOf(dir string) place {
	p := place{}
	p.folder, _, _ = strings.Cut(dir, "/")
	if slices.Contains(toolkit, dir) {
		p.folder = toolkitPlace
	}
	for _, l := range layers {
		if i := slices.Index(l.folders, p.folder); i >= 0 {
			return place{p.folder, l.name, p.height + i}
		}
		p.height += len(l.folders)
	}
	return p
}

// connectorOf is the folder directly below connectors that dir is in; "" for none.
func connectorOf(dir string) string {
	rest, ok := strings.CutPrefix(dir, "connectors/")
	if !ok {
		return ""
	}
	name, _, _ := strings.Cut(rest, "/")
	return name
}

// mayShare reports whether a package of a connector may import another one: of the same connector, or of one that others build on.
func mayShare(from, to string) bool {
	return slices.Contains([]string{connectorOf(from), "internal", "format", "database", "jdbc"}, connectorOf(to))
}

// within reports whether dir is one of the folders, or below one.
func within(dir string, folders ...string) bool {
	return slices.ContainsFunc(folders, func(f string) bool { return dir == f || strings.HasPrefix(dir, f+"/") })
}

// ours is the folder of an import of this module.
func ours(importPath string) (string, bool) {
	if importPath == module {
		return ".", true
	}
	return strings.CutPrefix(importPath, module+"/")
}

func checkLayers(r *Repo, report func(*File, token.Pos, string, ...any)) {
	reported := map[string]bool{}
	for _, f := range r.Files {
		from := placeOf(f.Dir)
		if from.layer == "" && !reported[from.folder] {
			reported[from.folder] = true
			report(f, f.AST.Package, "folder %s is in no layer: add it to layers in internal/lint/layers.go", from.folder)
		}
		if from.layer == "" || f.External() {
			continue // tests from outside may use all that users have
		}
		for _, s := range f.AST.Imports {
			dir, ok := ours(strings.Trim(s.Path.Value, `"`))
			if !ok {
				continue
			}
			switch to := placeOf(dir); {
			case slices.Contains(never[from.folder], to.folder):
				report(f, s.Pos(), "%s must never import %s: a job is data until something runs it; pass an interface or move the code",
					from.folder, to.folder)
			case from.layer == "connectors" && to.layer == "connectors" && !f.Test &&
				f.Dir != builtin && f.Dir != pipelines && !mayShare(f.Dir, dir):
				report(f, s.Pos(), "%s imports the connector %s: move what both need to connectors/kit or connectors/internal", f.Dir, dir)
			case to.height <= from.height:
			case f.Dir == "sql" && isBundle(f) && dir == builtin:
			case to.layer == "connectors" && (f.Dir == "sql/storetest" && isBundle(f) || from.folder == "sql" && f.Test):
			default:
				report(f, s.Pos(), "%s (%s) imports %s (%s), which comes later in internal/lint/layers.go: move the code, "+
					"or declare the interface here and implement it there", f.Dir, from.layer, dir, to.layer)
			}
		}
	}
}
