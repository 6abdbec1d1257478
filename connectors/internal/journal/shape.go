package journal

import (
	"maps"
	"slices"

	"github.com/weirstream/weir/connectors/internal/replica"
	"github.com/weirstream/weir/sql/types"
)

// This file describes a target's columns and key before and after a step. A Store compares the two shapes, so that it alters only what
// the source has changed, and keeps the changes of users (I6).

// Shape is the part of a table's definition that the pipeline owns. The table may have more columns, and other types.
type Shape struct {
	// Key has indexes in Fields.
	Fields []types.Field `json:"Fields"`
	Key    []int         `json:"Key,omitempty"`
	// Native has the replica.Field.Native of the fields that have one, by their names.
	Native map[string]string `json:"Native,omitempty"`
}

func (s *Shape) setNative(name, native string) {
	if native == "" {
		delete(s.Native, name)
		return
	}
	if s.Native == nil {
		s.Native = map[string]string{}
	}
	s.Native[name] = native
}

// IndexOf returns the index of the field with a name, or -1. s may be nil.
func (s *Shape) IndexOf(name string) int {
	if s == nil {
		return -1
	}
	return slices.IndexFunc(s.Fields, func(f types.Field) bool { return f.Name == name })
}

// shown has the fields and the key that a target had when its new copy began. Readers of the table see those until the
// Swap, while the target's Layout already describes the copy.
type shown struct {
	Fields []replica.Field `json:"fields"`
	Key    []int           `json:"key,omitempty"` // IDs of fields
}

// shape converts v, whose key has IDs of fields, to a Shape, whose key has indexes. It returns nil if v is nil.
func (v *shown) shape() *Shape {
	if v == nil {
		return nil
	}
	s := &Shape{}
	for _, f := range v.Fields {
		s.Fields = append(s.Fields, f.Field)
		s.setNative(f.Name, f.Native)
	}
	for _, id := range v.Key {
		s.Key = append(s.Key, slices.IndexFunc(v.Fields, func(f replica.Field) bool { return f.ID == id }))
	}
	return s
}

// visible returns the fields that readers of t see. It is nil for a copy that release 0.5 has begun.
func (t *target) visible() *shown {
	if t.copying() {
		return t.Shown
	}
	return &shown{slices.Clone(t.Fields), t.Key}
}

// compare sets the fields of a CreateCopy or a Swap that say how the copy differs from the table: Reshaped, Requested,
// Was and Renamed.
//
// A field counts as renamed if the table has its ID under another name. That is so only if the table lacks the new name
// and the copy lacks the old one. For example, a column a that becomes b is renamed. If a and b exchange their names,
// neither is, and each is matched with the table's column of the same name.
func (t *target) compare(s *Step) {
	s.Reshaped, s.Requested, s.Was = t.Reshaped, t.Requested, t.Shown.shape()
	for _, f := range t.Fields {
		if s.Was == nil || s.Was.IndexOf(f.Name) >= 0 {
			continue
		}
		at := slices.IndexFunc(t.Shown.Fields, func(old replica.Field) bool { return old.ID == f.ID })
		if at < 0 || s.IndexOf(t.Shown.Fields[at].Name) >= 0 { // columns that pass their names on are matched by name
			continue
		}
		if s.Renamed == nil {
			s.Renamed = map[string]string{}
		}
		s.Renamed[t.Shown.Fields[at].Name] = f.Name
	}
}

// Before returns the shape that the table had before an Alter, a CreateCopy or a Swap, or nil if that is not known. An
// Alter stores only the shape after it, so Before undoes its Edit.
func (s *Step) Before() *Shape {
	if s.Action != Alter {
		return s.Was
	}
	was := &Shape{Fields: slices.Clone(s.Fields), Native: maps.Clone(s.Native)}
	key, at := s.KeyNames(), s.IndexOf(s.Edit.Field.Name)
	switch s.Edit.Change {
	case replica.AddColumn:
		was.Fields = slices.Delete(was.Fields, at, at+1)
	case replica.DropColumn:
		was.Fields = append(was.Fields, s.Edit.Field.Field)
		was.setNative(s.Edit.Field.Name, s.Edit.Field.Native)
	case replica.RenameColumn:
		was.Fields[at].Name, was.Key = s.Edit.OldName, s.Key
		was.setNative(s.Edit.OldName, s.Edit.Field.Native)
		return was
	case replica.AlterColumnType:
		was.Fields[at].Type = *s.Edit.OldType
		was.setNative(s.Edit.Field.Name, s.Edit.OldNative)
	}
	for _, name := range key {
		was.Key = append(was.Key, was.IndexOf(name))
	}
	return was
}

// OldName returns the name that a field of the step has in Before.
func (s *Step) OldName(name string) string {
	for old, now := range s.Renamed {
		if now == name {
			return old
		}
	}
	return name
}

// Dropped returns the names of the pipeline's columns that a CreateCopy or a Swap removes.
func (s *Step) Dropped() (names []string) {
	for i := 0; s.Was != nil && i < len(s.Was.Fields); i++ {
		if name := s.Was.Fields[i].Name; s.IndexOf(name) < 0 && s.Renamed[name] == "" {
			names = append(names, name)
		}
	}
	return names
}

// kept returns the shape that a target keeps if it misses a step that changes its definition, or nil if that is not known.
func (s *Step) kept() *Shape {
	switch {
	case s.Action == Create:
		return &s.Shape
	case s.Copy:
		return s.Was
	}
	return s.Before()
}
