package session

import (
	"context"
	"slices"
	"strings"

	"github.com/weirstream/weir/sql/catalog"
	"github.com/weirstream/weir/sql/internal/contract"
	"github.com/weirstream/weir/sql/plan"
)

// A materialized table stores the labels that an enum had at CREATE, but its rows may have labels that were added later. So if a query has
// an unknown label, only the source can tell whether that is a mistake. It also knows the enums that a query names only in casts.

// laterLabel is a label that a source has confirmed. A session asks only once for each.
type laterLabel struct{ enum, label string }

// doubtsLabel reports whether t is an enum of PostgreSQL, and label is not known to belong to it.
func (s *Session) doubtsLabel(t *plan.SourceType, label string) bool {
	return t != nil && t.Labels != nil && t.Collation == "" && !slices.Contains(t.Labels, label) && !s.laterLabels[laterLabel{t.Name, label}]
}

// lacksLabel implements plan.Settings.LacksLabel.
func (s *Session) lacksLabel(t *plan.SourceType, label string) (lacks, known bool) {
	if !s.doubtsLabel(t, label) {
		return false, true
	}
	enums := s.presentEnums(t.Name)
	if slices.ContainsFunc(enums, func(now *plan.SourceType) bool { return slices.Contains(now.Labels, label) }) {
		s.laterLabels[laterLabel{t.Name, label}] = true
		return false, true
	}
	return enums != nil, enums != nil
}

// findEnum implements plan.Settings.FindEnum. A name that stands for enums with different labels finds none.
func (s *Session) findEnum(name string) *plan.SourceType {
	enums := s.presentEnums(name)
	if enums == nil || slices.ContainsFunc(enums, func(t *plan.SourceType) bool { return !slices.Equal(t.Labels, enums[0].Labels) }) {
		return nil
	}
	return enums[0]
}

// presentEnums returns the enums of a name in the databases that the statement reads, also through materialized tables. It returns nil if
// one of those does not answer. Each is asked at most once for a name in each statement.
func (s *Session) presentEnums(name string) (all []*plan.SourceType) {
	tables := slices.Clone(s.sources.captured)
	for _, in := range s.capturedBeneath(s.sources.materialized) {
		c, err := s.Catalog.ConnectInput(in)
		if err != nil {
			return nil // the caller warns or refuses
		}
		tables = append(tables, &plan.Relation{Path: in.Path, Connector: c})
	}
	for _, r := range tables {
		source, ok := r.Connector.(contract.EnumFinder)
		if !ok {
			continue
		}
		database := r.Path
		if attached, _ := s.Catalog.Attached(r.Path[0]); attached != nil { // otherwise each of its tables is asked
			database = r.Path[:1]
		}
		key := strings.Join(append([]string{name}, database...), "\x00")
		if _, asked := s.sources.enums[key]; !asked {
			s.askSource(r.Path, false, func(ctx context.Context) (err error) { s.sources.enums[key], err = source.Enums(ctx, name); return err })
		}
		if s.sources.silent[strings.Join(r.Path, ".")] {
			return nil
		}
		all = append(all, s.sources.enums[key]...)
	}
	return all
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
