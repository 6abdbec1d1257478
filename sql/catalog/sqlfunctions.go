package catalog

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/weirstream/weir/sql/ast"
	"github.com/weirstream/weir/sql/parser"
)

// ofFunction is the kind of the key of a function in LANGUAGE sql. Other functions belong to their session.
const ofFunction = "function"

// inlined returns what replaces the name of a stored function in a call, or "" if there is no such function.
func (s *Session) inlined(path []string) (string, error) {
	text, err := s.stored(keyOf(ofFunction, path...))
	if text == "" {
		return "", err
	}
	stored, err := parser.Stored(text)
	f, ok := stored.(*ast.CreateFunction)
	if !ok {
		return "", errors.Join(fmt.Errorf("the catalog's entry of the function %s cannot be read", strings.Join(path, ".")), err)
	}
	text, _, err = parser.InlineFunction(path, f.Class)
	return text, err
}

// CreateSQLFunction stores a function in LANGUAGE sql.
func (s *Session) CreateSQLFunction(f *ast.CreateFunction, path []string) error {
	if err := s.checkPlace(f.Name, path); err != nil {
		return err
	}
	key, text := keyOf(ofFunction, path...), "CREATE FUNCTION "+quotePath(path)+" AS "+quoteText(f.Class)+" LANGUAGE SQL"
	old, err := s.stored(key)
	switch {
	case err != nil:
		return err
	case old == "":
		return s.put(key, old, text)
	case f.OrReplace && old != text:
		if err := refuseOverload(f, old); err != nil {
			return err
		}
		return s.replaceFunction(f.Name, path, old, text)
	case f.OrReplace || f.IfNotExists:
		return nil
	}
	return ast.Errorf(f.Name, "the function %s already exists, and cannot be overloaded: write OR REPLACE, or choose another name", path[2])
}

// refuseOverload returns an error if f has other parameters than the stored function. PostgreSQL would keep both.
func refuseOverload(f *ast.CreateFunction, old string) error {
	stored, _ := parser.Stored(old) // an entry that cannot be read may be replaced
	if before, ok := stored.(*ast.CreateFunction); ok && !parser.SameParameters(before.Class, f.Class) {
		return ast.Errorf(f.Name, "the function %s has other parameters, and cannot be overloaded: drop it first", f.Name.Last())
	}
	return nil
}

// replaceFunction changes or drops a function. Stored queries have a copy of it, which a view must not outlive.
func (s *Session) replaceFunction(n ast.Name, path []string, old, text string) error {
	const temporarySuffix = "\x00" // a temporary object must not hide the stored one of its name
	tables, err := s.store.Load(ofTable)
	if err != nil {
		return err
	}
	for key, e := range s.temporary {
		tables[key+temporarySuffix] = e.Text
	}
	var kept []string
	for _, key := range slices.Sorted(maps.Keys(tables)) {
		if !strings.HasPrefix(key, ofTable) || !strings.Contains(tables[key], parser.FunctionPrefix(path)) {
			continue
		}
		e, err := readEntry(strings.Split(strings.TrimSuffix(key, temporarySuffix), "\x00")[1:], tables[key])
		if err != nil {
			return err
		} else if e.View != nil {
			return ast.Errorf(n, "the view %s calls the function %s: drop the view first", e.Name(), path[2])
		}
		kept = append(kept, e.Name())
	}
	err = s.store.Put(keyOf(ofFunction, path...), old, text)
	if err == nil && kept != nil {
		s.warn("these tables keep the previous definition of the function %s until ALTER … AS: %s", path[2], strings.Join(kept, ", "))
	}
	return err
}

// dropFunction drops a temporary function or a stored one. Temporary ones belong to no database, so a qualified name prefers the latter.
func (s *Session) dropFunction(d *ast.Drop) error {
	key, old := strings.ToLower(d.Name.Last()), ""
	path, err := s.Path(d.Name)
	if err == nil {
		old, err = s.stored(keyOf(ofFunction, path...))
	}
	isStored := old != "" && !d.Temporary
	switch {
	case s.functions[key] != nil && (!isStored || len(d.Name.Parts) == 1):
		delete(s.functions, key)
		return nil
	case isStored:
		return s.replaceFunction(d.Name, path, old, "")
	case err != nil || d.IfExists:
		return err
	}
	return ast.Errorf(d.Name, "there is no function %s, neither a temporary nor a stored one", d.Name.Last())
}

// dropFunctionsOf drops the functions of a database that d drops.
func (s *Session) dropFunctionsOf(d *ast.Drop, database []string) error {
	names, err := s.named(ofFunction, database)
	if len(names) > 0 && !d.Cascade {
		return ast.Errorf(d.Name, "%s is not empty: it has the function %s; add CASCADE to drop that, too", d.Name.Last(), names[0])
	}
	for _, name := range names {
		err = errors.Join(err, s.forget(keyOf(ofFunction, database[0], database[1], name)))
	}
	return err
}

// IsCaller reports whether an object of a Store is a view that calls the function with a key.
func IsCaller(text, function string) bool {
	path := strings.Split(function, "\x00")
	return path[0] == ofFunction && strings.HasPrefix(text, "CREATE VIEW") && strings.Contains(text, parser.FunctionPrefix(path[1:]))
}
