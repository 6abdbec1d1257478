package session

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/weirstream/weir/internal/secret"
	"github.com/weirstream/weir/sql/ast"
	"github.com/weirstream/weir/sql/catalog"
	"github.com/weirstream/weir/sql/plan"
)

// This file asks the databases of captured tables about them, and decides how a statement reads such a table.
//
// A captured table is read by a CDC connector. It is either declared, with CREATE TABLE, or attached, which means that its definition
// comes from a catalog of the source database. If the database does not answer, a declared table causes a warning, and an attached table
// an error.

// inspectPatience is how long a statement waits for each answer.
const inspectPatience = 10 * time.Second

// sourceAnswers caches the metadata of captured tables for one statement, by their full names.
type sourceAnswers struct {
	types  map[string]map[string]*plan.SourceType
	silent map[string]bool // they are not asked again
	// materialized has the paths of the materialized tables that the statement reads, and captured the other tables that have a source.
	materialized [][]string
	captured     []*plan.Relation
	enums        map[string][]*plan.SourceType // see labels.go
	// trustsDeclared says that the query is in Flink's dialect, to which a declared STRING is just that.
	trustsDeclared bool
	// attached says that an attached table was among them.
	attached bool
	// typed says that an INSERT has to check source types: see inserttypes.go.
	typed bool
	// failure is about an attached table, which must not be used unchecked.
	failure error
}

// forgetSources is called before each statement.
func (s *Session) forgetSources() {
	s.sources = sourceAnswers{
		types: map[string]map[string]*plan.SourceType{}, silent: map[string]bool{}, enums: map[string][]*plan.SourceType{},
	}
	s.Catalog.ForgetAttached()
}

func isCaptured(def *ast.CreateTable) bool {
	return slices.Contains([]string{"postgres-cdc", "mysql-cdc"}, catalog.OptionOf(def.Options, "connector"))
}

// askSource calls ask. A declared table is used even without an answer, because only the nodes may be able to reach its database.
func (s *Session) askSource(path []string, attached bool, ask func(context.Context) error) {
	name := strings.Join(path, ".")
	if s.sources.silent[name] {
		return
	}
	ctx, cancel := context.WithTimeout(context.Background(), inspectPatience)
	defer cancel()
	err := s.unresolved // a login with a placeholder could lock the account
	if err == nil || attached {
		err = ask(ctx)
	}
	if err == nil {
		return
	}
	s.sources.silent[name] = true
	problem := fmt.Sprintf("table %s could not be checked against its database: %s", path[2], secret.ScrubKnown(err.Error()))
	if attached {
		s.sources.failure = errors.New(problem)
	} else {
		s.warn(problem)
	}
}

// sourceTypes tells the planner the source types of a table's columns, by column name. A materialized table has them in its definition.
// For a captured table, the database is asked at most once in each statement.
func (s *Session) sourceTypes(r *plan.Relation) map[string]*plan.SourceType {
	name := strings.Join(r.Path, ".")
	found, known := s.sources.types[name]
	if known {
		return found
	}
	m, _ := catalog.MaterializedOf(r.Table) // its connector was made of it
	source, isSource := r.Connector.(plan.Inspector)
	if m != nil {
		found, s.sources.materialized = m.SourceTypes, append(s.sources.materialized, r.Path)
	} else if isSource {
		attached, _ := s.Catalog.Attached(r.Path[0]) // the table was found there
		if attached == nil && (s.sources.trustsDeclared || catalog.OptionOf(r.Table.Options, "connector") != "postgres-cdc") {
			return nil
		}
		s.sources.attached, s.sources.captured = s.sources.attached || attached != nil, append(s.sources.captured, r)
		s.askSource(r.Path, attached != nil, func(ctx context.Context) (err error) { found, err = source.SourceTypes(ctx); return err })
		for _, t := range found {
			t.Declared = attached == nil
		}
	}
	s.sources.types[name] = found
	return found
}

// checkingTypes makes the planner obey the types of the sources, until end is called.
func (s *Session) checkingTypes() (end func()) {
	s.checksTypes = true
	return func() { s.checksTypes = false }
}

// checkSources refuses a new query whose captured tables would fail a job, which other tables may share. It also narrows the inputs
// that are attached to the columns that the query needs.
func (s *Session) checkSources(e *catalog.Entry) error {
	m := e.Materialized
	if !slices.ContainsFunc(m.Inputs, isCopied) {
		return nil
	}
	defer s.checkingTypes()()
	q, err := s.planRefreshed(m, e.Table.As)
	var refusals []error
	var refused []string
	for i := 0; err == nil && s.sources.failure == nil && i < len(m.Inputs); i++ {
		in := &m.Inputs[i]
		if isCopied(*in) && in.Attached {
			*in, _, err = in.Narrowed(q.MayRead)
		}
		if planned, known := s.sources.types[in.Name()]; known && isCopied(*in) && in.Attached && err == nil {
			*in, err = in.Assuming(planned)
		}
		if !isCopied(*in) || err != nil { // an error ends the loop, and is returned below
			continue
		}
		if refusal := s.checkSource(*in); refusal != nil {
			refusals, refused = append(refusals, refusal), append(refused, in.Path[2])
		}
	}
	if len(refused) > 1 { // the remedies of the others may depend on that of the first
		return fmt.Errorf("%w\nthese tables cannot be captured either: %s", refusals[0], strings.Join(refused[1:], ", "))
	}
	return cmp.Or(errors.Join(refusals...), err, s.sources.failure)
}

func (s *Session) checkSource(in catalog.Input) error {
	c, err := s.Catalog.ConnectInput(in)
	source, ok := c.(plan.Inspector)
	if !ok {
		return err
	}
	var problems []error
	s.askSource(in.Path, in.Attached, func(ctx context.Context) (err error) { problems, err = source.Problems(ctx, in.Columns); return err })
	problems = slices.DeleteFunc(problems, func(problem error) bool {
		warning, isWarning := errors.AsType[plan.SourceWarning](problem)
		if isWarning {
			s.warn(string(warning))
		}
		return isWarning
	})
	if len(problems) > 0 {
		return fmt.Errorf("table %s cannot be captured: %w", in.Path[2], errors.Join(problems...))
	}
	return s.sources.failure
}

// sourceUse is the kind of the current statement, which decides how captured tables are read.
type sourceUse uint8

const (
	useOther  sourceUse = iota // it starts no job, or that of materialized tables
	useQuery                   // it returns rows
	useInsert                  // it starts an ordinary job
)

// using sets the sourceUse, until end is called.
func (s *Session) using(use sourceUse) (end func()) {
	s.use = use
	return func() { s.use = useOther }
}

// hasReservedSlot reports whether a table has the replication slot of an attached database.
func hasReservedSlot(def *ast.CreateTable) bool {
	slot := catalog.OptionOf(def.Options, "slot.reserved")
	return slot != "" && slot == catalog.OptionOf(def.Options, "slot.name")
}

// asUsed returns the definition by which the statement reads a table. A query that must end gets the present rows of a captured one.
// No ordinary job gets the slot of an attached database, because the materialized tables would lose what it reads.
func (s *Session) asUsed(path []string, def *ast.CreateTable) (*ast.CreateTable, error) {
	const modeKey = "scan.startup.mode"
	if s.flow != nil && s.flow.Captures { // the job of materialized tables copies it
		return def, nil
	} else if catalog.OptionOf(def.Options, "scan.skipped-columns") != "" { // state would keep their NULLs
		return nil, errors.New("the option 'scan.skipped-columns' is internal: leave the columns out of the table")
	} else if catalog.OptionOf(def.Options, "scan.assumed-types") != "" {
		return nil, errors.New("the option 'scan.assumed-types' is internal: remove it")
	}
	if s.use == useOther || !isCaptured(def) || catalog.OptionOf(def.Options, modeKey) == "snapshot" {
		return def, nil
	}
	attached, err := s.Catalog.Attached(path[0])
	if err != nil {
		return nil, err
	}
	mode, batch := catalog.OptionOf(def.Options, modeKey), strings.EqualFold(s.Settings[keyMode], "batch")
	reserved := hasReservedSlot(def)
	catalogsLog := reserved || attached != nil && catalog.OptionOf(def.Options, "connector") == "mysql-cdc"
	switch {
	case s.use == useQuery && (mode == "" && catalogsLog || batch && (mode == "" || mode == "initial")):
		s.warn("queries read table " + path[2] + " from its database, in pages, so concurrent changes may show in part")
		snapshot := *def
		snapshot.Options = append(slices.Clone(def.Options), ast.Option{Key: modeKey, Value: "snapshot"})
		return &snapshot, nil
	case reserved:
		return nil, fmt.Errorf("the replication slot %s is for materialized tables: read one of those, or write "+
			"/*+ OPTIONS('slot.name' = '…') */ or /*+ OPTIONS('%s' = 'snapshot') */ after the table's name",
			catalog.OptionOf(def.Options, "slot.name"), modeKey)
	}
	return def, nil
}
