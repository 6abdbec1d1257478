package catalog

import (
	"fmt"
	"strings"

	"github.com/weirstream/weir/sql/ast"
)

// A Flink script expects an empty catalog, because Flink's default catalog lasts for one session. A cluster's catalog outlives its
// sessions. So a CREATE conflicts only with what the same session has created, and never changes what another one has stored.

// ownsDefinition reports whether e is a table or view that hides a stored one in this session, without being TEMPORARY.
func (s *Session) ownsDefinition(e *Entry) bool {
	temporary := e.Table != nil && e.Table.Temporary || e.View != nil && e.View.Temporary
	return s.temporary[keyOf(ofTable, e.Path...)] == e && !temporary && e.given == nil
}

// createAgain handles the CREATE of a table or view whose name the Store has, with the definition stored.
func (s *Session) createAgain(n ast.Node, path []string, stored, text string, ifNotExists bool) (made bool, err error) {
	key, name := keyOf(ofTable, path...), path[len(path)-1]
	if e := s.temporary[key]; e != nil && s.ownsDefinition(e) {
		stored = e.Text
	}
	switch {
	case ifNotExists:
		if stored != text && !s.created[key] {
			s.warn("%s exists with a different definition, which stays in use; leave out IF NOT EXISTS to use yours in this session", name)
		}
		return false, nil
	case s.created[key] || s.temporary[key] != nil:
		return false, alreadyThere(n, path, false)
	case stored == text:
		s.created[key] = true
		return false, nil
	}
	s.warn("the catalog has a different definition of %s; yours applies to this session and its jobs only. "+
		"To replace the stored one, DROP it before you CREATE it", name)
	return true, s.defineForSession(path, text)
}

// defineForSession hides the stored definition of path.
func (s *Session) defineForSession(path []string, text string) error {
	e, err := readEntry(path, text)
	if err == nil {
		key := keyOf(ofTable, path...)
		s.temporary[key], s.created[key] = e, true
	}
	return err
}

// placeAgain handles the CREATE of a catalog or database that exists. Only an identical definition may be repeated.
func (s *Session) placeAgain(n ast.Node, kind string, path []string, text string, ifNotExists bool) error {
	key := keyOf(kind, path...)
	stored, err := s.stored(key)
	if err != nil {
		return err
	}
	if ifNotExists || s.created[key] || stored != text {
		return alreadyThere(n, path, ifNotExists)
	}
	s.created[key] = true
	return nil
}

// put stores an object that this session creates.
func (s *Session) put(key, old, text string) error {
	err := s.store.Put(key, old, text)
	if err == nil {
		s.created[key] = true
	}
	return err
}

// dropOwnDefinition drops a definition of this session, which uncovers the stored one.
func (s *Session) dropOwnDefinition(e *Entry) error {
	if text, err := s.stored(keyOf(ofTable, e.Path...)); err == nil && text != "" { // it only decides on a warning
		s.warn("this session's definition of %s is dropped; the stored one remains until you DROP it too", strings.Join(e.Path[2:], "."))
	}
	return s.remove(e)
}

func (s *Session) warn(format string, a ...any) {
	if s.Warn != nil {
		s.Warn(fmt.Sprintf(format, a...))
	}
}
