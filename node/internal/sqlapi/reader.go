package sqlapi

import (
	"context"
	"errors"
	"slices"
	"strings"

	"github.com/weirstream/weir/node/sqlengine"
	"github.com/weirstream/weir/security"
	"github.com/weirstream/weir/sql/ast"
	"github.com/weirstream/weir/sql/catalog"
	"github.com/weirstream/weir/sql/parser"
	"github.com/weirstream/weir/sql/plan"
	"github.com/weirstream/weir/sql/session"
	"github.com/weirstream/weir/web"
	"github.com/weirstream/weir/web/client"
)

// This file confines the session of a user with the role reader. That user may not view the catalog, so the session reads
// it with the rights of the cluster, and checks each table here. All else keeps the user's rights.

var errOnlyReads = errors.New("the role reader may only query materialized tables and views of them: this needs the role operator")

// readerShows are the kinds of SHOW that reveal only names and columns.
var readerShows = []string{
	"TABLES", "VIEWS", "DATABASES", "CATALOGS", "COLUMNS", "CURRENT CATALOG", "CURRENT DATABASE", "FUNCTIONS", "INDEXES",
}

// readerMayRun refuses all but queries. That includes Flink's SET, whose keys can name files and savepoints.
func readerMayRun(st ast.Statement) error {
	switch st := st.(type) {
	case *ast.QueryStatement, *ast.Subscribe, *ast.Use, *ast.WaitForLSN:
		return nil
	case *ast.Describe:
		if st.Kind == "TABLE" {
			return nil
		}
	case *ast.Show:
		if slices.Contains(readerShows, st.What) {
			return nil
		}
	}
	return errOnlyReads
}

// readerSession is sqlSession for a reader, who is the user of ctx.
func (a *Cluster) readerSession(ctx context.Context, own *client.Client) session.Config {
	u, _ := security.UserOf(ctx)
	cfg := a.sqlSession(ctx, own)
	cfg.Store, cfg.Jars = readerCatalog{sessionCatalog{ctx: a.Ctx, node: a}, a.Access.Guard, u}, nil
	cfg.Connect = func([]string, *ast.CreateTable) (plan.Connector, error) { return nil, errOnlyReads }
	cfg.AllowSecret = func(string) error { return errOnlyReads }
	cfg.AllowFunction = func() error { return errOnlyReads }
	read := a.tableReader(ctx, security.Read)
	cfg.Engine.(*sqlengine.Cluster).Read = func(ctx context.Context, q web.TableQuery, rows func([]byte) error) (web.TableCheckpoint, error) {
		at, err := read(ctx, q, rows)
		return withoutReasons(at), err
	}
	return cfg
}

// withoutReasons removes why a table is stale or incomplete: a source's error may quote its options, or rows of other tables.
func withoutReasons(at web.TableCheckpoint) web.TableCheckpoint {
	const hidden = "an operator sees the reason in SHOW MATERIALIZED TABLES"
	if at.Stale != "" {
		at.Stale = hidden
	}
	if at.Filling != "" {
		at.Filling = hidden
	}
	if at.Next != nil {
		at.Next = new(withoutReasons(*at.Next))
	}
	return at
}

// readerCatalog is the part of a catalog that a reader sees.
type readerCatalog struct {
	all   catalog.Store
	guard *security.Guard
	user  security.User
}

// Load implements catalog.Store.
func (c readerCatalog) Load(under string) (map[string]string, error) {
	objects, err := c.all.Load(under)
	if err != nil {
		return nil, err
	}
	shown, rights := map[string]string{}, c.guard.For(c.user)
	for key, text := range objects {
		if !readersSee(key, text) {
			continue
		}
		var err error
		if path, isTable := strings.CutPrefix(key, "table\x00"); isTable {
			p := security.Permission{Action: security.Read, Kind: security.Table, Name: strings.ReplaceAll(path, "\x00", ".")}
			err = rights.Authorize(p, nil)
		}
		switch denied, isDenied := errors.AsType[*security.Denied](err); {
		case err == nil:
			shown[key] = text
		case !isDenied:
			return nil, err
		case denied.ByOwner:
			shown[catalog.RefusedPrefix+key] = err.Error()
		}
	}
	return shown, nil
}

// Put implements catalog.Store.
func (readerCatalog) Put(_, _, _ string) error { return errOnlyReads }

// readersSee hides every object that connects to another system or runs code, and every one that cannot be parsed.
func readersSee(key, text string) bool {
	switch kind, _, _ := strings.Cut(key, "\x00"); kind {
	case "database":
		return true
	case "catalog":
		parsed, err := parser.Parse(text)
		if err != nil || len(parsed) != 1 {
			return false
		}
		def, ok := parsed[0].Statement.(*ast.CreateCatalog)
		return ok && slices.ContainsFunc(def.Options, func(o ast.Option) bool { return o.Key == "type" && o.Value == "generic_in_memory" })
	case "table":
		return isViewOrKept(text)
	}
	return false
}

// isViewOrKept reports whether a definition is that of a view, or of a materialized table whose rows the cluster keeps.
func isViewOrKept(text string) bool {
	d, err := parser.ReadDefinition(text)
	if err != nil {
		return false
	}
	def, isTable := d.Stored.(*ast.CreateTable)
	if !isTable {
		_, isView := d.Stored.(*ast.CreateView)
		return isView
	}
	m, err := catalog.MaterializedOf(def)
	return err == nil && m != nil && def.As != nil && !m.External
}
