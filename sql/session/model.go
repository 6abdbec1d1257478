package session

import (
	"slices"

	"github.com/weirstream/weir/sql/ast"
	"github.com/weirstream/weir/sql/connector"
	"github.com/weirstream/weir/sql/model"
	"github.com/weirstream/weir/sql/plan"
	"github.com/weirstream/weir/sql/types"
)

// provide makes what the definition of a model stands for.
func (s *Session) provide(path []string, def *ast.CreateModel) (m *plan.Model, err error) {
	if model.Provides(def) {
		return model.Provide(path, def)
	}
	ignored := func(keys []string, reason string) { s.ignore("options of model "+path[len(path)-1], reason, keys...) }
	err = s.withSecrets(def.Options, func(options []ast.Option) error {
		resolved := *def
		resolved.Options = options
		m, err = connector.NewModel(path, &resolved, ignored)
		return err
	})
	return m, err
}

// checkModel checks a model of the provider weir only when a query uses it, as earlier releases did.
func (s *Session) checkModel(path []string, def *ast.CreateModel) (err error) {
	if !model.Provides(def) {
		_, err = s.provide(path, def)
	}
	return err
}

// describeModel lists the columns of a model, as Flink does.
func (s *Session) describeModel(name ast.Name) error {
	m, err := s.Catalog.FindModel(name)
	if err != nil {
		return err
	}
	header, fields := []string{"name", "type", "null", "is input"}, slices.Concat(m.Inputs, m.Outputs)
	if slices.ContainsFunc(fields, func(f types.Field) bool { return f.Comment != "" }) {
		header = append(header, "comment")
	}
	truth := map[bool]string{true: "TRUE", false: "FALSE"}
	var rows [][]string
	for i, f := range fields {
		row := []string{f.Name, f.Type.Nullable().String(), truth[!f.Type.NotNull], truth[i < len(m.Inputs)], f.Comment}
		if f.Comment == "" {
			row[4] = null
		}
		rows = append(rows, row[:len(header)])
	}
	return s.rows(header, rows)
}

func (s *Session) showCreateModel(name ast.Name) error {
	m, err := s.Catalog.FindModel(name)
	if err != nil {
		return err
	}
	return s.text(m.Redacted())
}
