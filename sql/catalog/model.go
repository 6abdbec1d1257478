package catalog

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/weirstream/weir/internal/secret"
	"github.com/weirstream/weir/sql/ast"
	"github.com/weirstream/weir/sql/parser"
	"github.com/weirstream/weir/sql/plan"
	"github.com/weirstream/weir/sql/types"
)

// ofModel is the kind of a model's key. As in Flink, a model may have the name of a table.
const ofModel = "model"

// Model is the definition of a model.
type Model struct {
	Path []string
	*ast.CreateModel
}

// Text writes CREATE MODEL as Flink's SHOW CREATE MODEL does.
func (m Model) Text() string {
	text := "CREATE MODEL "
	if m.Temporary {
		text = "CREATE TEMPORARY MODEL "
	}
	if text += quotePath(m.Path); len(m.Inputs) > 0 {
		text += "\nINPUT " + fieldsText(m.Inputs) + "\nOUTPUT " + fieldsText(m.Outputs)
	}
	sorted := slices.SortedFunc(slices.Values(merge(nil, m.Options)), func(a, b ast.Option) int { return strings.Compare(a.Key, b.Key) })
	return optionsText(text, m.Comment, sorted)
}

// Redacted is Text with the values of secret options as asterisks.
func (m Model) Redacted() string { return secret.Hide("", m.Text()) }

func fieldsText(fields []types.Field) string {
	parts := make([]string, len(fields))
	for i, f := range fields {
		parts[i] = columnText(ast.ColumnDef{Name: f.Name, Type: f.Type, Comment: f.Comment}, nil)
	}
	return "(" + strings.Join(parts, ", ") + ")"
}

// modelText returns the definition under a name, or "". own says that it is this session's: a temporary one, or one that hides a
// different stored one (see redefine.go).
func (s *Session) modelText(n ast.Name) (path []string, text string, own bool, err error) {
	if path, err = s.Path(n); err != nil {
		return nil, "", false, err
	}
	key := keyOf(ofModel, path...)
	if text, own = s.models[key]; own {
		return path, text, true, nil
	}
	text, err = s.stored(key)
	return path, text, false, err
}

func readModel(path []string, text string) (Model, error) {
	stored, err := parser.Stored(text)
	def, ok := stored.(*ast.CreateModel)
	if !ok {
		return Model{}, errors.Join(fmt.Errorf("the catalog's entry of the model %s cannot be read", strings.Join(path, ".")), err)
	}
	return Model{path, def}, nil
}

// FindModel returns the model of a name in a statement. It is an error if there is none.
func (s *Session) FindModel(n ast.Name) (Model, error) {
	path, text, _, err := s.modelText(n)
	switch {
	case err != nil:
		return Model{}, err
	case text == "":
		return Model{}, s.missingModel(n, path)
	}
	return readModel(path, text)
}

func (s *Session) missingModel(n ast.Name, path []string) error {
	if err := s.checkPlace(n, path); err != nil {
		return err
	}
	return ast.Errorf(n, "there is no model %s; SHOW MODELS lists them", strings.Join(n.Parts, "."))
}

// Model implements plan.Models.
func (s *Session) Model(n ast.Name) (*plan.Model, error) {
	m, err := s.FindModel(n)
	if err != nil {
		return nil, err
	}
	if s.Provide == nil {
		return nil, ast.Errorf(n, "models cannot be used here")
	}
	provided, err := s.Provide(m.Path, m.CreateModel)
	if err != nil {
		return nil, ast.Errorf(n, "model %s: %s", n.Last(), err)
	}
	return provided, nil
}

// ModelNames returns the models of a database, sorted.
func (s *Session) ModelNames(catalog, database string) ([]string, error) {
	var own []string
	for key := range s.models {
		if name, ok := strings.CutPrefix(key, keyOf(ofModel, catalog, database)+"\x00"); ok {
			own = append(own, name)
		}
	}
	return s.named(ofModel, []string{catalog, database}, own...)
}

// CreateModel defines a model. It returns false if an existing one stays in use, by the rules for tables: see redefine.go.
func (s *Session) CreateModel(def *ast.CreateModel) (made bool, err error) {
	path, err := s.Path(def.Name)
	if err != nil {
		return false, err
	}
	if err := cmp.Or(s.checkPlace(def.Name, path), s.checkModel(def.Name, Model{path, def})); err != nil {
		return false, err
	}
	key, text := keyOf(ofModel, path...), Model{path, def}.Text()
	stored, err := s.stored(key)
	if err != nil {
		return false, err
	}
	own := s.models[key]
	switch {
	case def.Temporary && own != "" && !s.Redefine:
		return false, alreadyThere(def.Name, path, def.IfNotExists)
	case def.Temporary:
	case stored == "" || s.Redefine:
		if !isTemporaryModel(own) {
			delete(s.models, key)
		}
		return true, s.put(key, stored, text)
	case def.IfNotExists:
		if stored != text && !s.created[key] {
			s.warn("the model %s exists with a different definition, which stays in use", path[2])
		}
		return false, nil
	case s.created[key] || own != "":
		return false, alreadyThere(def.Name, path, false)
	case stored == text:
		s.created[key] = true
		return false, nil
	default:
		s.warn("the catalog has a different definition of the model %s; yours applies to this session and its jobs only. "+
			"To replace the stored one, DROP it before you CREATE it", path[2])
	}
	s.models[key] = text
	return true, nil
}

func (s *Session) checkModel(n ast.Name, m Model) error {
	if s.CheckModel == nil {
		return nil
	}
	if err := s.CheckModel(m.Path, m.CreateModel); err != nil {
		return ast.Errorf(n, "model %s: %s", n.Last(), err)
	}
	return nil
}

func isTemporaryModel(text string) bool { return strings.HasPrefix(text, "CREATE TEMPORARY ") }

// putModel replaces a definition of the session or of the Store. An empty text removes it.
func (s *Session) putModel(path []string, own bool, old, text string) error {
	switch key := keyOf(ofModel, path...); {
	case !own:
		return s.store.Put(key, old, text)
	case text == "":
		delete(s.models, key)
	default:
		s.models[key] = text
	}
	return nil
}

// AlterModel renames a model, or changes its options. Running jobs keep the definition that they started with.
func (s *Session) AlterModel(a *ast.AlterModel) error {
	path, old, own, err := s.modelText(a.Name)
	if err != nil || old == "" && a.IfExists {
		return err
	}
	if old == "" {
		return s.missingModel(a.Name, path)
	}
	m, err := readModel(path, old)
	if err != nil {
		return err
	}
	if a.RenameTo == nil {
		m.Options = slices.DeleteFunc(merge(m.Options, a.Set), func(o ast.Option) bool { return slices.Contains(a.Reset, o.Key) })
		if len(m.Options) == 0 {
			return ast.Errorf(a, "a model needs at least one option")
		}
		if err := s.checkModel(a.Name, m); err != nil {
			return err
		}
		return s.putModel(path, own, old, m.Text())
	}
	to := *a.RenameTo
	to.Parts = slices.Concat(path[:max(0, len(path)-len(to.Parts))], to.Parts)
	var taken string
	if m.Path, taken, _, err = s.modelText(to); err != nil {
		return err
	}
	if taken != "" {
		return ast.Errorf(to, "the model %s already exists", strings.Join(m.Path, "."))
	}
	if err := s.checkPlace(to, m.Path); err != nil {
		return err
	}
	if !own {
		if err := s.refuseRemoval(a.Name, ofModel, path...); err != nil {
			return err
		}
	}
	defer s.renaming(keyOf(ofModel, path...))()
	if err := s.putModel(m.Path, own, "", m.Text()); err != nil {
		return err
	}
	return s.putModel(path, own, old, "")
}

func (s *Session) dropModel(d *ast.Drop) error {
	path, text, own, err := s.modelText(d.Name)
	switch temporary := isTemporaryModel(text); {
	case err != nil:
		return err
	case temporary && !d.Temporary:
		return ast.Errorf(d.Name, "%s is temporary; write DROP TEMPORARY MODEL", d.Name.Last())
	case text != "" && temporary == d.Temporary:
		if !own {
			if err := s.refuseRemoval(d.Name, ofModel, path...); err != nil {
				return err
			}
		} else if !temporary {
			s.warn("this session's definition of the model %s is dropped; the stored one remains until you DROP it too", path[2])
		}
		return s.putModel(path, own, text, "")
	case d.IfExists:
		return nil
	case text != "":
		return ast.Errorf(d.Name, "%s is not temporary; write DROP MODEL", d.Name.Last())
	}
	return s.missingModel(d.Name, path)
}

// dropModelsOf drops the models of a database that d drops.
func (s *Session) dropModelsOf(d *ast.Drop, database []string) error {
	names, err := s.ModelNames(database[0], database[1])
	if err != nil {
		return err
	}
	for _, name := range names {
		if !d.Cascade {
			return ast.Errorf(d.Name, "%s is not empty: it has the model %s; write DROP DATABASE %[1]s CASCADE to drop that, too",
				d.Name.Last(), name)
		}
		key := keyOf(ofModel, database[0], database[1], name)
		if err := s.forget(key); err != nil {
			return err
		}
		delete(s.models, key)
	}
	return nil
}

// addModels adds the definitions of models to a job's script.
func (r *replay) addModels(names []ast.Name) error {
	for _, n := range names {
		path, text, _, err := r.session.modelText(n)
		if err != nil {
			return err
		}
		if key := keyOf(ofModel, path...); text != "" && !r.seen[key] {
			r.seen[key] = true
			r.database(path[0], path[1])
			r.statements = append(r.statements, text)
		}
	}
	return nil
}
