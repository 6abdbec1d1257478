package target_test

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/weirstream/weir/connectors"
	"github.com/weirstream/weir/connectors/pipeline"
	"github.com/weirstream/weir/connectors/pipeline/target"
	"github.com/weirstream/weir/sql/connector"
	"github.com/weirstream/weir/sql/types"
)

var folderSpec = target.Spec{
	Name: "folder", Kind: target.Mirror, Description: "Keeps each table as a JSON file.",
	Options:   []connector.Option{{Key: "path", Required: true, Description: "A folder that exists."}},
	NewTables: func(o *connector.Options) (target.Tables, error) { return folder(o.String("path")), nil },
}

func init() { pipeline.RegisterSink(folderSpec) }

// This mirror is for small tables: each step rewrites the file of its table.
func Example_mirror() {
	const source = `source: {type: postgres, hostname: db, username: weir, tables: shop.public.\.*, slot.name: files}`
	for _, sink := range []string{"sink: {type: folder, path: /data/shop}", "sink: {type: folder, paht: /data/shop}"} {
		_, err := pipeline.Parse("shop.yaml", source+"\n"+sink)
		fmt.Println(err)
	}
	// Output:
	// <nil>
	// shop.yaml, line 2: sink: the key 'path' is missing or empty
	// shop.yaml, line 2: sink: there is no key 'paht': did you mean path?
}

// folder implements target.Tables and target.Store.
type folder string

// table is the content of a file. A row has the target.Text of its values that are not NULL.
type table struct {
	Columns, Key []string
	Rows         []map[string]string
}

func (f folder) String() string                                      { return string(f) }
func (f folder) Open(connectors.WriterContext) (target.Store, error) { return f, nil }
func (f folder) Close() error                                        { return nil }

func (f folder) path(key string) string { return filepath.Join(string(f), url.PathEscape(key)) }

func fileOf(name target.Name) string { return name.String() + ".json" }

func (f folder) Load(_ context.Context, key string) ([]byte, error) {
	value, err := os.ReadFile(f.path(key))
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	return value, err
}

// Save replaces a file atomically. To survive a power failure, it would also have to sync the file and the folder.
func (f folder) Save(_ context.Context, key string, value []byte) error {
	if err := os.WriteFile(f.path(key)+".new", value, 0o666); err != nil {
		return err
	}
	return os.Rename(f.path(key)+".new", f.path(key))
}

func (f folder) Discard(_ context.Context, from, to string) error {
	files, err := os.ReadDir(string(f))
	for _, file := range files {
		if key, _ := url.PathUnescape(file.Name()); key >= from && key < to { // path has escaped it
			err = errors.Join(err, os.Remove(f.path(key)))
		}
	}
	return err
}

func (f folder) table(ctx context.Context, name target.Name) (t table, err error) {
	encoded, err := f.Load(ctx, fileOf(name))
	if encoded != nil {
		err = json.Unmarshal(encoded, &t)
	}
	return t, err
}

func (f folder) Describe(ctx context.Context, name target.Name) (columns, key []string, _ error) {
	t, err := f.table(ctx, name)
	return t.Columns, t.Key, err
}

func (f folder) Read(ctx context.Context, name target.Name, columns []types.Field, each func([]types.Value) error) error {
	t, err := f.table(ctx, name)
	if err != nil {
		return err
	}
	for _, row := range t.Rows {
		values := make([]types.Value, len(columns))
		for i, c := range columns {
			if text, given := row[c.Name]; given {
				if values[i], err = target.ParseText(c.Type, text); err != nil {
					return err
				}
			}
		}
		if err := each(values); err != nil {
			return err
		}
	}
	return nil
}

func (f folder) Apply(ctx context.Context, s *target.Step) error {
	switch s.Action {
	case target.RenameTable, target.ReplaceTable:
		return os.Rename(f.path(fileOf(s.From)), f.path(fileOf(s.Table)))
	case target.DropTable:
		return os.Remove(f.path(fileOf(s.Table)))
	}
	t, err := f.table(ctx, s.Table)
	if err != nil {
		return err
	} else if t.Columns == nil && s.Action != target.CreateTable {
		return target.Refusef("someone has deleted its file")
	}
	if err := t.apply(s); err != nil {
		return err
	}
	encoded, err := json.Marshal(t)
	if err != nil {
		return err
	}
	return f.Save(ctx, fileOf(s.Table), encoded)
}

func (t *table) apply(s *target.Step) error {
	name, old := s.Column.Name, s.OldColumn.Name
	switch s.Action {
	case target.CreateTable:
		for _, c := range s.Columns {
			t.Columns = append(t.Columns, c.Name)
		}
		for _, at := range s.Key {
			t.Key = append(t.Key, t.Columns[at])
		}
	case target.WriteRows:
		t.write(s)
	case target.TruncateTable:
		t.Rows = nil
	case target.AddColumn:
		if !slices.Contains(t.Columns, name) { // the step may be repeated
			t.Columns = append(t.Columns, name)
			for _, row := range t.Rows {
				set(row, s.Column, s.Initial)
			}
		}
	case target.DropColumn:
		t.Columns = slices.DeleteFunc(t.Columns, func(c string) bool { return c == name })
		for _, row := range t.Rows {
			delete(row, name)
		}
	case target.RenameColumn:
		for _, names := range [][]string{t.Columns, t.Key} {
			if at := slices.Index(names, old); at >= 0 {
				names[at] = name
			}
		}
		for _, row := range t.Rows {
			if text, given := row[old]; given {
				row[name] = text
				delete(row, old)
			}
		}
	case target.WidenColumn:
		return t.widen(s.OldColumn.Type, s.Column)
	default:
		return target.Refusef("the sink cannot %s", s.Action)
	}
	return nil
}

func set(row map[string]string, c types.Field, v types.Value) {
	if v != nil {
		row[c.Name] = target.Text(c.Type, v)
	}
}

func (t *table) write(s *target.Step) {
	for _, change := range s.Rows {
		row := map[string]string{}
		for i, v := range change.Values {
			set(row, s.Columns[i], v)
		}
		t.Rows = slices.DeleteFunc(t.Rows, func(other map[string]string) bool {
			return !slices.ContainsFunc(t.Key, func(name string) bool { return other[name] != row[name] })
		})
		if !change.Deletes {
			t.Rows = append(t.Rows, row)
		}
	}
}

// widen prints the values of a column again, so that its keys equal those of later rows.
func (t *table) widen(from types.Type, to types.Field) error {
	if !strings.Contains(from.String(), "FLOAT") { // only the text of a FLOAT stands for another value in the wider type
		from = to.Type
	}
	for _, row := range t.Rows {
		if text, given := row[to.Name]; given {
			v, err := target.ParseText(from, text)
			if err != nil {
				return err
			}
			set(row, to, v)
		}
	}
	return nil
}
