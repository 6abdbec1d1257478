package table

import (
	"errors"
	"slices"

	"github.com/weirstream/weir/sql/ast"
	"github.com/weirstream/weir/sql/connector"
	"github.com/weirstream/weir/sql/plan"
)

// Env is what connectors take from the session: Out, Err and Zone.
type Env = connector.Env

// Table is a table whose connector is being made.
type Table = connector.Table

// New makes the connector of a table. Unlike connector.New, it also takes the options of Flink before 1.11.
func New(path []string, def *ast.CreateTable, env Env) (plan.Connector, error) {
	values := map[string]string{}
	for _, o := range def.Options {
		values[o.Key] = o.Value
	}
	old := values["connector.type"]
	if old == "" {
		return connector.New(path, def, env)
	}
	if d := values["format.line-delimiter"]; !slices.Contains([]string{"", "\n", `\n`, "\r\n", `\r\n`}, d) {
		return nil, errors.New("'format.line-delimiter' is not supported: rows end with a line break")
	}
	if keys := obsolete(values); len(keys) > 0 && env.Ignored != nil {
		env.Ignored(keys, "they are obsolete since Flink 1.11")
	}
	modern := *def
	modern.Options = nil
	for key, value := range modernized(values) {
		modern.Options = append(modern.Options, ast.Option{Key: key, Value: value})
	}
	c, err := connector.New(path, &modern, env)
	if err == nil && (old == "jdbc" || old == "elasticsearch" && values["update-mode"] == "upsert") {
		return keyedByQuery{c}, nil
	}
	return c, err
}

// Connectors are the names of all connectors, sorted.
func Connectors() []string { return connector.Names() }
