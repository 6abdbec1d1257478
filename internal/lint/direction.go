package lint

import (
	"bytes"
	"go/ast"
	"go/token"
	"path"
	"regexp"
	"slices"
	"strings"
)

// leanTag is the build tag that leaves the built-in plugins out of a binary.
const leanTag = "//go:build !weir_lean"

// isBundle reports whether f links built-in plugins by default.
func isBundle(f *File) bool { return path.Base(f.Path) == "bundle.go" && isOptional(f) }

// isOptional reports whether a lean build leaves f out.
func isOptional(f *File) bool { return bytes.HasPrefix(f.Src, []byte(leanTag+"\n")) }

// isPlugin reports whether dir is a connector, a SQL format, a file system, an exporter, the backend pebble or YARN.
// So is any new folder below connectors and filesystem.
func isPlugin(dir string) bool {
	return placeOf(dir).layer == "connectors" || strings.HasPrefix(dir, "filesystem/") && dir != "filesystem/s3/s3config" ||
		dir == "checkpoint/s3" || dir == "metrics/export" || dir == "state/disk/pebbledb" || dir == "node/yarn"
}

// checkDirection holds that plugins depend on the core, and never the reverse. The core finds them in registries. Only
// files that a lean build leaves out may import one.
func checkDirection(r *Repo, report func(*File, token.Pos, string, ...any)) {
	for _, f := range r.Files {
		if isBundle(f) && slices.ContainsFunc(f.AST.Decls, declaresCode) {
			report(f, f.AST.Package, "a bundle.go has nothing but imports: move the code to another file")
		}
		if f.Test || isOptional(f) || placeOf(f.Dir).layer == "programs" || isPlugin(f.Dir) {
			continue
		}
		for _, s := range f.AST.Imports {
			if dir, ok := ours(strings.Trim(s.Path.Value, `"`)); ok && isPlugin(dir) {
				report(f, s.Pos(), "%s imports the plugin %s: find it in a registry (sql/connector, filesystem), or import it in a bundle file "+
					"that begins with %s", f.Dir, dir, leanTag)
			}
		}
	}
}

// taggedCommands are the files of node/cli that have a build tag and are no bundle files. Their commands link SQL or a
// plugin, and cannot leave the package, whose unexported flags and errors they share.
var taggedCommands = []string{
	"cleanup.go", "kafka.go", "kafka_brokers.go", "kafka_transactions.go", "python.go", "sql.go", "sql_cases.go", "sql_gateway.go",
	"sql_infer.go", "sql_shell.go", "sql_upgrade.go", "sqlprofile.go", "standalone.go", "yarn.go",
}

var weirTag = regexp.MustCompile(`(?m)^//go:build .*\bweir_`)

// checkTags holds that a feature is written once: only bundle files say which binaries have it.
func checkTags(r *Repo, report func(*File, token.Pos, string, ...any)) {
	for _, f := range r.Files {
		name := path.Base(f.Path)
		exempt := f.Test || f.Dir == "node/cli" && slices.Contains(taggedCommands, name)
		if !exempt && name != "bundle.go" && !strings.HasPrefix(name, "bundle_") && weirTag.Match(f.Src) {
			report(f, token.NoPos, "weir_lean and weir_sql belong in bundle.go or bundle_*.go: "+
				"let the feature register itself, and import it there")
		}
	}
}

func declaresCode(d ast.Decl) bool {
	g, ok := d.(*ast.GenDecl)
	return !ok || g.Tok != token.IMPORT
}
