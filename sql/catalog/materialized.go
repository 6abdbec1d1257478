package catalog

import (
	"crypto/rand"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/weirstream/weir/sql/ast"
	"github.com/weirstream/weir/sql/parser"
	"github.com/weirstream/weir/sql/plan"
	"github.com/weirstream/weir/sql/types"
)

// A materialized table is stored as CREATE TABLE … WITH ('connector' = 'materialized', …) AS query. Clients of earlier
// releases can parse that: they list the table, and refuse to read it because they lack the connector.

// The options of that statement.
const (
	materializedConnector = "materialized"
	optionFreshness       = "freshness"
	optionKey             = "key"
	optionID              = "id"
	optionJobs            = "jobs"
	optionExternal        = "external"
	optionFull            = "full"
	optionSuspended       = "suspended"
	optionRefreshed       = "refreshed"
	optionBounded         = "bounded"
	optionCopy            = "copy"
	optionFrom            = "from"
	optionInputs          = "inputs"
	optionDataflow        = "dataflow"
	optionQueued          = "queued"
	optionEarlier         = "earlier"
	optionStateful        = "stateful"
	optionBasis           = "basis"
	optionPrevious        = "previous"
	optionFailure         = "failure"
	optionSelected        = "selected"
	optionInferred        = "inferred"
	optionStoredAs        = "stored-as"
	optionHead            = "head"
	optionName            = "name"
	optionIndexes         = "indexes"
	optionOptions         = "options"
	optionStart           = "start"
	optionSourceTypes     = "source-types"
	settingPrefix         = "setting."
)

// Materialized describes a materialized table, apart from its columns and its query.
type Materialized struct {
	// ID is random. It changes with the columns or the key, so a reader that has it knows the form of the rows. It is
	// empty in the script of the table's own job, where the table is the sink.
	ID        string
	Freshness time.Duration
	// Key has the positions of the columns by which rows are stored; nil for a table without a key.
	Key []int
	// Jobs are the ids of the jobs that have checkpoints of the table. The last one refreshes it. The scripts of
	// jobs have none.
	Jobs []string
	// Settings are those that the job was created with.
	Settings map[string]string
	// External says that the rows are in a table of an external catalog.
	External bool
	// Full is REFRESH_MODE = FULL: unless the table is Suspended, it is computed again when Freshness has passed since
	// Refreshed, the start of its last successful job.
	Full, Suspended bool
	Refreshed       time.Time
	// Bounded says that the input ends, so that the table is complete only when its job has finished.
	Bounded bool
	// Inputs is nil for a table that an earlier release has created.
	Inputs []Input
	// Dataflow is nil if the table has a job that no other can join.
	Dataflow *Dataflow
	// Queued is the ID of the Dataflow that the leader has yet to add the table to, or "". A queued table has neither that nor Jobs.
	Queued string
	// Stateful has the UIDs of the table's operators with state, in the last job of its Dataflow that refreshed it.
	Stateful []string
	// Basis is aggregation.Revisable.Basis in that job; "" if no other query can use its state.
	Basis string
	// Earlier has the IDs from before columns were appended, each with its number of columns. Their readers go on.
	Earlier map[string]int
	// Selected names the columns of the query, if the statement has listed columns. Otherwise they are the table's.
	// For a Copy, it names those that are read.
	Selected []string
	// Inferred names those of Selected to which the statement has given no type.
	Inferred []string
	// SourceTypes are those of the columns that have one, by their names.
	SourceTypes map[string]*plan.SourceType
	// Previous is nil unless the table is being filled again.
	Previous *Previous
	// Failure says why the leader has detached the table from its Dataflow, or could not add it.
	Failure string
	Indexes []Index
	// Options are those of WITH, unless the table is External.
	Options map[string]string
	// Start is nil if the sources start as their options say.
	Start *Start
	// StoredAs is the path by which jobs know a table that has been renamed; otherwise nil.
	StoredAs []string
	// Head is Dataflow.Head for a table outside a dataflow, if it has been renamed since its job started.
	Head string

	// Copy and From are only in the script of a dataflow. Copy marks the sink that keeps the rows of a captured table.
	// From is Input.From, in a table that stands for the changes of another.
	Copy bool
	From string
	// Name is only in the script of a job too. It is the present full name of a sink that is defined by its StoredAs.
	Name string
}

// Serves reports whether a reader that knows the table by an ID can read it.
func (m *Materialized) Serves(id string) bool { return m.ID == id || m.Earlier[id] > 0 }

// structured are the options whose values are JSON, apart from optionDataflow.
func (m *Materialized) structured() map[string]any {
	return map[string]any{
		optionInputs: &m.Inputs, optionEarlier: &m.Earlier, optionStateful: &m.Stateful, optionSourceTypes: &m.SourceTypes,
		optionSelected: &m.Selected, optionPrevious: &m.Previous, optionIndexes: &m.Indexes, optionOptions: &m.Options, optionStart: &m.Start,
		optionInferred: &m.Inferred, optionStoredAs: &m.StoredAs,
	}
}

// Job is the id of the job that refreshes the table; "" while it is queued.
func (m *Materialized) Job() string {
	if len(m.Jobs) == 0 {
		return ""
	}
	return m.Jobs[len(m.Jobs)-1]
}

func (m *Materialized) flags() map[string]*bool {
	return map[string]*bool{
		optionExternal: &m.External, optionFull: &m.Full, optionSuspended: &m.Suspended, optionBounded: &m.Bounded, optionCopy: &m.Copy,
	}
}

// MaterializedOf reads the options of a table. It returns nil if the table is not materialized.
func MaterializedOf(def *ast.CreateTable) (m *Materialized, err error) {
	if def == nil || OptionOf(def.Options, "connector") != materializedConnector {
		return nil, nil
	}
	m = &Materialized{Jobs: strings.Fields(OptionOf(def.Options, optionJobs)), Settings: map[string]string{}}
	m.ID, m.From = OptionOf(def.Options, optionID), OptionOf(def.Options, optionFrom)
	m.Failure, m.Basis = OptionOf(def.Options, optionFailure), OptionOf(def.Options, optionBasis)
	m.Head, m.Name = OptionOf(def.Options, optionHead), OptionOf(def.Options, optionName)
	m.Queued = OptionOf(def.Options, optionQueued)
	if m.From != "" {
		return m, nil
	}
	for key, value := range m.structured() {
		text := OptionOf(def.Options, key)
		if text == "" {
			continue
		}
		if err := json.Unmarshal([]byte(text), value); err != nil {
			return nil, fmt.Errorf("the option '%s': %w", key, err)
		}
	}
	m.Dataflow, err = dataflowJSON.decode(OptionOf(def.Options, optionDataflow))
	if err != nil {
		return nil, fmt.Errorf("the option '%s': %w", optionDataflow, err)
	}
	for key, flag := range m.flags() {
		*flag = OptionOf(def.Options, key) == "true"
	}
	m.Refreshed, _ = time.Parse(time.RFC3339, OptionOf(def.Options, optionRefreshed)) // without it the table is due
	for _, o := range def.Options {
		if key, ok := strings.CutPrefix(o.Key, settingPrefix); ok {
			m.Settings[key] = o.Value
		}
	}
	for _, text := range strings.Fields(OptionOf(def.Options, optionKey)) {
		k, err := strconv.Atoi(text)
		if err != nil || k < 0 || k >= len(def.Columns) {
			return nil, fmt.Errorf("the option '%s' names no column", optionKey)
		}
		m.Key = append(m.Key, k)
	}
	if m.Freshness, err = time.ParseDuration(OptionOf(def.Options, optionFreshness)); err != nil {
		return nil, fmt.Errorf("the option '%s': %w", optionFreshness, err)
	}
	return m, nil
}

// definition is the CREATE TABLE of the columns of def, with m as its options.
func (m *Materialized) definition(path []string, def ast.CreateTable) string {
	def.Options = []ast.Option{
		{Key: "connector", Value: materializedConnector}, {Key: optionFreshness, Value: m.Freshness.String()}, {Key: optionID, Value: m.ID},
		{Key: optionKey, Value: strings.Trim(fmt.Sprint(m.Key), "[]")}, {Key: optionJobs, Value: strings.Join(m.Jobs, " ")},
	}
	for key, flag := range m.flags() { // tableText sorts them
		if *flag {
			def.Options = append(def.Options, ast.Option{Key: key, Value: "true"})
		}
	}
	for key, value := range m.structured() {
		if text, _ := json.Marshal(value); string(text) != "null" { // strings, numbers and times always encode
			def.Options = append(def.Options, ast.Option{Key: key, Value: string(text)})
		}
	}
	texts := map[string]string{optionFailure: m.Failure, optionBasis: m.Basis, optionHead: m.Head, optionName: m.Name, optionQueued: m.Queued}
	for key, value := range texts {
		if value != "" {
			def.Options = append(def.Options, ast.Option{Key: key, Value: value})
		}
	}
	if m.Dataflow != nil {
		def.Options = append(def.Options, ast.Option{Key: optionDataflow, Value: dataflowJSON.encode(m.Dataflow)})
	}
	if m.Full {
		def.Options = append(def.Options, ast.Option{Key: optionRefreshed, Value: m.Refreshed.UTC().Format(time.RFC3339Nano)})
	}
	for _, key := range slices.Sorted(maps.Keys(m.Settings)) {
		def.Options = append(def.Options, ast.Option{Key: settingPrefix + key, Value: m.Settings[key]})
	}
	return tableText(path, &def, nil)
}

// NewMaterialized checks the definition of a materialized table, and returns its entry, which is not stored yet. fields
// are the columns of its query. A primary key replaces m.Key. It returns nil if the name is taken, and t allows that.
func (s *Session) NewMaterialized(t *ast.CreateTable, script string, fields []types.Field, m Materialized) (*Entry, error) {
	path, err := s.Path(t.Name)
	if err != nil {
		return nil, err
	}
	if err := s.checkPlace(t.Name, path); err != nil {
		return nil, err
	}
	if external, err := s.external(path[0]); err != nil {
		return nil, err
	} else if external.catalog != nil && !m.External {
		return nil, ast.Errorf(t.Name, "materialized tables are not supported in the external catalog %s; use %s", path[0], DefaultCatalog)
	}
	if !m.External && t.PartitionedBy != nil {
		return nil, ast.Errorf(t.Name, "partitions need an Iceberg catalog: here the rows are kept in the state of a job")
	}
	if e, err := s.Entry(path); err != nil {
		return nil, err
	} else if e != nil {
		return nil, alreadyThere(t.Name, path, t.IfNotExists)
	}
	return s.defineMaterialized(path, *t, script, fields, m)
}

// RedefineMaterialized is NewMaterialized for old with the query, columns, key and comment of def. key is that of the query.
func (s *Session) RedefineMaterialized(old *Entry, def ast.CreateTable, script string, fields []types.Field, key []int,
	settings map[string]string) (*Entry, error) {
	m := *old.Materialized
	m.Key, m.Earlier, m.Settings, m.StoredAs = key, nil, settings, nil
	def.Name, def.PartitionedBy = old.Table.Name, old.Table.PartitionedBy
	e, err := s.defineMaterialized(old.Path, def, script, fields, m)
	if err == nil {
		e.keepReaders(old)
	}
	sameName := func(a, b ast.ColumnDef) bool { return a.Name == b.Name } // the INSERT checks the types
	if err == nil && m.External && !slices.EqualFunc(e.Table.Columns, old.Table.Columns, sameName) {
		return nil, ast.Errorf(def.As, "the columns of a table in the catalog %s cannot change: drop it, and create it again", old.Path[0])
	}
	return e, err
}

// keepReaders lets the readers of old go on with e, if its rows still have their form. Without a key, rows that differ in a
// further column would become equal.
func (e *Entry) keepReaders(old *Entry) {
	m, was, n := e.Materialized, old.Materialized, len(old.Table.Columns)
	switch {
	case len(e.Table.Columns) < n || !slices.EqualFunc(e.Table.Columns[:n], old.Table.Columns, sameColumn) || !slices.Equal(m.Key, was.Key):
	case len(e.Table.Columns) == n:
		m.ID, m.Earlier = was.ID, was.Earlier
	case m.Key != nil:
		m.Earlier = map[string]int{was.ID: n}
		maps.Copy(m.Earlier, was.Earlier)
	}
}

func (s *Session) defineMaterialized(path []string, def ast.CreateTable, script string, fields []types.Field, m Materialized) (
	_ *Entry, err error) {
	m.ID, m.Selected, m.Inferred = rand.Text(), nil, nil
	for _, f := range fields {
		if def.Columns == nil {
			break
		}
		m.Selected = append(m.Selected, f.Name)
		if at := columnAt(def.Columns, f.Name); at < 0 || def.Columns[at].Type.Kind == types.Null {
			m.Inferred = append(m.Inferred, f.Name)
		}
	}
	if def.Columns, err = storedColumns(def.Columns, fields); err != nil {
		return nil, err
	}
	if err := checkTable(&def); err != nil {
		return nil, err
	}
	if !m.External {
		if err := m.setOptions(def.Options); err != nil {
			return nil, err
		} else if _, err := m.Serving(&def); err != nil {
			return nil, err
		}
	}
	m.Key = storedKey(m.Key, fields, def.Columns)
	if def.PrimaryKey != nil {
		m.Key = nil
		for _, name := range def.PrimaryKey.Columns {
			m.Key = append(m.Key, columnAt(def.Columns, name))
		}
	}
	return readEntry(path, m.definition(path, def)+"\nAS "+s.qualified(def.As, script))
}

// PlanRefresh calls plan with the INSERT that refreshes e. Its positions are in e.Text. During the call, the
// table is the sink of that job.
func (s *Session) PlanRefresh(e *Entry, plan func(*ast.Insert) error) error {
	if err := e.usable(nil); err != nil {
		return err
	}
	placed, err := parser.Parse(e.Text)
	if err != nil {
		return err
	}
	def := placed[0].Statement.(*ast.CreateTable)
	insert := &ast.Insert{At: def.At, Table: def.Name, Query: def.As}
	selected := e.Materialized.Selected
	if selected == nil {
		selected = namesOf(def.Columns)
	}
	for _, name := range selected {
		insert.Columns = append(insert.Columns, ast.Name{At: def.At, Parts: []string{name}})
	}
	m := e.Materialized
	path, own := e.Path, Materialized{Freshness: m.Freshness, Key: m.Key, Indexes: m.Indexes, Options: m.Options}
	if m.StoredAs != nil {
		path, own.Name, insert.Table.Parts = m.StoredAs, e.Name(), m.StoredAs
	}
	written := own.definition(path, *def)
	if e.Materialized.External {
		if written, err = s.storageSink(e); err != nil {
			return err
		}
	}
	sink, err := readEntry(path, written)
	if err != nil {
		return err
	}
	tables, err := s.startedInputs(m)
	if err != nil {
		return err
	}
	tables[keyOf(ofTable, path...)] = sink
	defer s.overlay(tables)()
	return ast.Locate(e.Text, plan(insert))
}

// replayText defines e in the script of a job that reads it.
func (e *Entry) replayText() string {
	if m := e.Materialized; m != nil {
		return (&Materialized{ID: m.ID, Freshness: m.Freshness, Key: m.Key}).definition(e.Path, *e.Table)
	}
	return e.Text
}

// FindMaterialized finds a table among the objects of a Store, by catalog.database.table and a test; nil for none.
func FindMaterialized(objects map[string]string, name string, is func(*Materialized) bool) *Entry {
	for key, text := range objects {
		if len(key) == len(ofTable)+1+len(name) && strings.ReplaceAll(key, "\x00", ".") == ofTable+"."+name {
			if e := readMaterialized(key, text); e != nil && is(e.Materialized) {
				return e
			}
		}
	}
	return nil
}

// MaterializedJobs returns Materialized.Held of the tables among the objects of a Store, by catalog.database.table.
func MaterializedJobs(objects map[string]string) map[string][]string {
	all := map[string][]string{}
	for key, text := range objects {
		if !strings.Contains(text, quoteText(materializedConnector)) { // it spares parsing the others
			continue
		}
		if e := readMaterialized(key, text); e != nil {
			name := strings.Join(e.Path, ".")
			all[name] = append(all[name], e.Materialized.Held()...) // names with dots may coincide
		}
	}
	return all
}

// ReadMaterialized reads a materialized table by its key in a Store. It need not have a job. An empty text gives nil.
func ReadMaterialized(key, text string) (*Entry, error) {
	if text == "" {
		return nil, nil
	}
	path := strings.Split(key, "\x00")
	if len(path) == 4 && path[0] == ofTable {
		e, err := readEntry(path[1:], text)
		if err == nil && e.Materialized != nil { // the error could quote a password
			return e, nil
		}
	}
	return nil, fmt.Errorf("%.256s is not a materialized table", strings.Join(path[1:], "."))
}

// readMaterialized returns nil unless an object of a Store is a materialized table.
func readMaterialized(key, text string) *Entry {
	e, _ := ReadMaterialized(key, text) // a statement that uses an unreadable entry reports it
	if e == nil || len(e.Materialized.Jobs) == 0 || e.IsQueued() {
		return nil
	}
	return e
}

// Scheduled returns nil unless an object of a Store is a materialized table with REFRESH_MODE = FULL.
func Scheduled(key, text string) *Entry {
	if strings.Contains(text, quoteText(optionFull)) { // it spares parsing the others
		if e := readMaterialized(key, text); e != nil && e.Materialized.Full {
			return e
		}
	}
	return nil
}

// Continuous returns nil unless an object of a Store is a materialized table with REFRESH_MODE = CONTINUOUS.
func Continuous(key, text string) *Entry {
	if strings.Contains(text, quoteText(materializedConnector)) { // it spares parsing the others
		if e := readMaterialized(key, text); e != nil && !e.Materialized.Full {
			return e
		}
	}
	return nil
}

// SameRefresh reports whether two materialized tables differ only in their jobs and their progress. other may be nil.
func (e *Entry) SameRefresh(other *Entry) bool {
	definition := func(e *Entry) string {
		m := *e.Materialized
		m.Jobs, m.Refreshed, m.Suspended, m.Inputs, m.Bounded = nil, time.Time{}, false, nil, false
		return m.definition(e.Table.Name.Parts, *e.Table) + e.query
	}
	return other != nil && definition(e) == definition(other)
}

// PutMaterialized stores e with m as its description. old is the text that it replaces, and empty for a new table.
func (s *Session) PutMaterialized(e *Entry, old string, m Materialized) error {
	return s.putText(keyOf(ofTable, e.Path...), old, e.With(m).Text)
}

func (s *Session) putText(key, old, text string) error {
	err := s.unguarded().Put(key, old, text)
	if err != nil { // the answer may have been lost
		if now, _ := s.stored(key); strings.HasSuffix(now, text) { // a cluster may add a comment
			return nil
		}
	}
	return err
}

// DropMaterialized removes the entry of a materialized table. Its job and its rows are the caller's concern.
func (s *Session) DropMaterialized(e *Entry) error {
	return s.unguarded().Put(keyOf(ofTable, e.Path...), e.Text, "")
}

// materializedText is the statement that creates e.
func (e *Entry) materializedText() string {
	text := "CREATE MATERIALIZED TABLE " + quotePath(e.Path) + e.listedText()
	if e.Table.Comment != "" {
		text += "\nCOMMENT " + quoteText(e.Table.Comment)
	}
	if e.Table.PartitionedBy != nil {
		text += "\nPARTITIONED BY (" + quoteAll(e.Table.PartitionedBy) + ")"
	}
	text += e.Materialized.optionsText() + e.Materialized.Start.clause()
	mode := "CONTINUOUS"
	if e.Materialized.Full {
		mode = "FULL"
	}
	return fmt.Sprintf("%s\nFRESHNESS = %s\nREFRESH_MODE = %s\nAS %s", text, intervalText(e.Materialized.Freshness), mode, e.shownQuery())
}

// intervalText writes a duration in the largest unit that divides it.
func intervalText(n time.Duration) string {
	unit := "SECOND"
	for _, larger := range []struct {
		factor time.Duration
		unit   string
	}{{60, "MINUTE"}, {60, "HOUR"}, {24, "DAY"}} {
		if n%(larger.factor*time.Second) != 0 {
			break
		}
		n, unit = n/larger.factor, larger.unit
	}
	count := strconv.FormatFloat(float64(n.Milliseconds())/1000, 'f', -1, 64)
	return fmt.Sprintf("INTERVAL '%s' %s", count, unit)
}

// refuseMaterialized returns an error if e is a materialized table, to which what does not apply.
func refuseMaterialized(n ast.Node, e *Entry, what string) error {
	if e == nil || e.Materialized == nil {
		return nil
	}
	return ast.Errorf(n, "%s is a materialized table: %s", e.Path[2], what)
}
