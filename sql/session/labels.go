package session

import (
	"context"
	"slices"
	"strings"

	"github.com/weirstream/weir/sql/catalog"
	"github.com/weirstream/weir/sql/plan"
)

// A materialized table stores the labels that an enum had at CREATE, but its rows may have labels that were added later. So if a query has
// an unknown label, only the source can tell whether that is a mistake.

// laterLabel is a label that a source has confirmed. A session asks only once for each.
type laterLabel struct{ enum, label string }

// doubtsLabel reports whether t is an enum of PostgreSQL, and label is not known to belong to it.
func (s *Session) doubtsLabel(t *plan.SourceType, label string) bool {
	return t != nil && t.Labels != nil && t.Collation == "" && !slices.Contains(t.Labels, label) && !s.laterLabels[laterLabel{t.Name, label}]
}

// lacksLabel implements plan.Settings.LacksLabel. It asks the captured tables from which the statement's materialized tables are computed.
func (s *Session) lacksLabel(t *plan.SourceType, label string) (lacks, known bool) {
	if !s.doubtsLabel(t, label) {
		return false, true
	}
	complete := true
	for _, in := range s.capturedBeneath(s.sources.materialized) {
		columns, answered := s.presentEnums(in)
		complete = complete && answered
		for _, now := range columns {
			if now == nil || now.Name != t.Name || now.Labels == nil {
				continue
			} else if slices.Contains(now.Labels, label) {
				s.laterLabels[laterLabel{t.Name, label}] = true
				return false, true
			}
			known = true
		}
	}
	return known && complete, known && complete
}

// capturedBeneath returns the tables that some materialized tables read, also through other materialized tables.
func (s *Session) capturedBeneath(tables [][]string) (inputs []catalog.Input) {
	tables, seen := slices.Clone(tables), map[string]bool{}
	for i := 0; i < len(tables); i++ {
		e, _ := s.Catalog.Materialized(tables[i]) // without its sources, a label is only warned of
		if e == nil {
			continue
		}
		for _, in := range e.Materialized.Inputs {
			switch {
			case seen[in.Name()]:
			case in.Kind == catalog.InputMaterialized:
				tables = append(tables, in.Path)
			case in.Attached || in.Slots != nil:
				inputs = append(inputs, in)
			}
			seen[in.Name()] = true
		}
	}
	return inputs
}

// presentEnums returns the source types of a captured table. Its database is asked at most once in each statement.
func (s *Session) presentEnums(in catalog.Input) (columns map[string]*plan.SourceType, answered bool) {
	name := strings.Join(in.Path, ".")
	if _, asked := s.sources.enums[name]; !asked {
		s.askSource(in.Path, false, func(context.Context) (err error) { columns, err = s.presentTypes(in); return err })
		if s.sources.enums == nil {
			s.sources.enums = map[string]map[string]*plan.SourceType{}
		}
		s.sources.enums[name] = columns
	}
	return s.sources.enums[name], !s.sources.silent[name]
}
