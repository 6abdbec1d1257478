package database_test

import (
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/weirstream/weir/connectors"
	"github.com/weirstream/weir/connectors/connectortest"
	"github.com/weirstream/weir/connectors/database"
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/internal/cdcprogress"
	"github.com/weirstream/weir/internal/testing/wait"
	"github.com/weirstream/weir/timeservice"
)

// mirrorRow has the values of a row by the IDs of its columns. It is never modified.
type mirrorRow map[int]*string

type mirrorTable struct {
	schema *database.TableSchema
	rows   map[string]mirrorRow // by key, or by a serial number in a table without one
}

// mirror applies the events of Capture as a job with checkpoints would, and checks their contract.
type mirror struct {
	*changeCase
	config        database.CaptureConfig
	reader        connectors.Reader[database.Event]
	open          connectors.SplitReader[database.Event]
	split         connectors.Split // of the checkpoint
	tables, saved map[uint64]*mirrorTable
	serial        int
	events        []string
	counts        map[database.EventKind]int
	log           lockedBuffer
	measure       func() connectors.Progress // of the open split

	held, waiting, requested, ended bool
	listsOnly                       bool // see addUp
}

func (c *changeCase) isMySQL() bool { return strings.HasPrefix(c.config.URL, "mysql") }

// mirror starts to capture the schema public, or the case's database of MySQL.
func (c *changeCase) mirror() *mirror {
	return c.mirrorOf(database.CaptureConfig{Server: c.config, Slot: c.name, Filter: c.selects})
}

func (c *changeCase) selects(n database.TableName) bool {
	return n.Schema == "public" || n.Schema == c.name
}

func (c *changeCase) mirrorOf(config database.CaptureConfig) *mirror {
	// Logs and parallel readers are tested as pipelines use them.
	config.Interleaves = config.Interleaves || *captureInterleaves || config.Log || config.Snapshot.Readers > 0
	splits, err := connectortest.Splits(database.Capture(config))
	if err != nil {
		c.t.Fatal(err)
	}
	m := &mirror{changeCase: c, config: config, split: splits[0], counts: map[database.EventKind]int{}}
	m.restore()
	c.t.Cleanup(m.stop)
	return m
}

func cloneTables(tables map[uint64]*mirrorTable) map[uint64]*mirrorTable {
	all := map[uint64]*mirrorTable{}
	for id, t := range tables {
		all[id] = &mirrorTable{t.schema, maps.Clone(t.rows)}
	}
	return all
}

func (m *mirror) stop() {
	if m.open != nil {
		m.open.Close()
	}
}

func (m *mirror) restore() {
	m.stop()
	m.reader, _ = database.Capture(m.config).Reader(connectors.ReaderContext{
		Wake: func() {}, Log: slog.New(slog.NewTextHandler(&m.log, nil)), CheckpointInterval: time.Second, Clock: timeservice.Wall{},
		RequestCheckpoint: func() { m.requested = true },
		Measure:           func(_ string, progress func() connectors.Progress) { m.measure = progress },
		HoldCheckpoint:    func(hold bool) bool { m.held = hold; return m.waiting },
	})
	m.open, _ = m.reader.Open(m.split)
	m.tables, m.held = cloneTables(m.saved), false
}

// checkpoint reads on until the source allows one.
func (m *mirror) checkpoint() cdcprogress.Progress {
	m.t.Helper()
	m.waiting = m.held
	m.until(func() bool { return !m.held })
	m.waiting, m.requested, m.split.State, m.saved = false, false, m.open.Position(), cloneTables(m.tables)
	m.reader.(connectors.Acknowledged).Completed(1, []connectors.Split{m.split})
	p, _ := cdcprogress.Of(m.split.State)
	return p
}

// read polls for single events until done holds or the source fails. idle, if it is set, is asked when no event is waiting.
func (m *mirror) read(done func() bool, idle func() error) (failure error) {
	m.t.Helper()
	err := wait.Within(*changesPatience, func() error {
		for failure == nil && !done() {
			var status connectors.Status
			status, _, failure = m.open.Poll(1, func(e *database.Event, _ flow.Time) { m.apply(e) })
			m.ended = status == connectors.SplitDone
			if failure == nil && status == connectors.Idle && idle != nil {
				return idle()
			} else if failure == nil && status == connectors.Idle && !done() {
				return errors.New("no further event comes")
			}
		}
		return nil
	})
	if err != nil {
		m.t.Fatalf("%v\nthe last events: %q\nlog: %s", err, m.events[max(0, len(m.events)-30):], m.log.text)
	}
	return failure
}

func (m *mirror) until(done func() bool) {
	m.t.Helper()
	if err := m.read(done, nil); err != nil {
		m.t.Fatal(err)
	}
}

// await reads until the number of events of a kind has grown by n.
func (m *mirror) await(kind database.EventKind, n int) {
	m.t.Helper()
	n += m.counts[kind]
	m.until(func() bool { return m.counts[kind] >= n })
}

func (m *mirror) fails(words string) {
	m.t.Helper()
	if err := m.read(func() bool { return false }, nil); !strings.Contains(err.Error(), words) || !connectors.IsPermanent(err) {
		m.t.Fatalf("got %v, want a permanent error with %q", err, words)
	}
}

// started reads the first snapshots, and takes a checkpoint.
func (m *mirror) started() *mirror {
	m.t.Helper()
	m.await(database.EventConsistent, 1)
	m.checkpoint()
	m.events = nil
	return m
}

// converges reads until the mirror equals the database, and the source says that it is complete.
func (m *mirror) converges() {
	m.t.Helper()
	want := m.dump()
	err := m.read(func() bool { return false }, func() error {
		got := m.lines()
		if p, _ := cdcprogress.Of(m.open.Position()); !p.Complete() || !slices.Equal(got, want) {
			return fmt.Errorf("%+v, %d and %d lines; only in the mirror: %.600q; only in the database: %.600q",
				p, len(got), len(want), fmt.Sprint(without(got, want)), fmt.Sprint(without(want, got)))
		}
		return nil
	})
	if err != nil {
		m.t.Fatal(err)
	}
}

func without(all, sorted []string) []string {
	return slices.DeleteFunc(slices.Clone(all), func(s string) bool { _, found := slices.BinarySearch(sorted, s); return found })
}

// saw compares the events since the start with want.
func (m *mirror) saw(want ...string) {
	m.t.Helper()
	if !slices.Equal(m.events, want) {
		m.t.Errorf("the events are\n%s\nwant\n%s", strings.Join(m.events, "\n"), strings.Join(want, "\n"))
	}
}

// dump returns a line for each table and each row of the schema public.
func (m *mirror) dump() (lines []string) {
	if m.isMySQL() {
		return m.dumpMySQL()
	}
	m.exec("SET TimeZone = UTC")
	for _, table := range m.column("SELECT relname FROM pg_class WHERE relnamespace = 'public'::regnamespace AND relkind IN ('r', 'p') " +
		"AND NOT relispartition") {
		quoted := `"` + strings.ReplaceAll(table, `"`, `""`) + `"`
		columns := " ORDER BY attnum) FROM pg_attribute WHERE attrelid = $$" + quoted + "$$::regclass AND attnum > 0 AND NOT attisdropped"
		lines = append(lines, table+" has "+m.column("SELECT string_agg(attname, ','" + columns)[0])
		values := m.column(`SELECT string_agg(format('CASE WHEN %I IS NULL THEN ''NULL'' ELSE concat(%1$I) END', attname), ', '` + columns)[0]
		own := " WHERE tableoid NOT IN (SELECT inhrelid FROM pg_inherits JOIN pg_class c ON c.oid = inhrelid WHERE NOT relispartition " +
			"AND inhrelid <> $$" + quoted + "$$::regclass)"
		for _, row := range m.column("SELECT concat_ws(',', " + values + ") FROM " + quoted + own) {
			lines = append(lines, table+": "+row)
		}
	}
	slices.Sort(lines)
	return lines
}

func (m *mirror) dumpMySQL() (lines []string) {
	const tables = `SELECT table_name FROM information_schema.tables WHERE table_schema = DATABASE() AND table_name NOT LIKE '\_%'`
	for _, table := range m.column(tables) {
		names := m.column("SHOW COLUMNS FROM " + table)
		lines = append(lines, table+" has "+strings.Join(names, ","))
		for _, row := range m.column("SELECT concat_ws(',', IFNULL(" + strings.Join(names, ", 'NULL'), IFNULL(") + ", 'NULL')) FROM " + table) {
			lines = append(lines, table+": "+row)
		}
	}
	slices.Sort(lines)
	return lines
}

// lines is dump for the mirror.
func (m *mirror) lines() (lines []string) {
	for _, t := range m.tables {
		lines = append(lines, t.schema.Name+" has "+columnNames(t.schema))
		for _, row := range t.rows {
			lines = append(lines, t.schema.Name+": "+t.text(row))
		}
	}
	slices.Sort(lines)
	return lines
}

func columnNames(s *database.TableSchema) string {
	var names []string
	for _, c := range s.Columns {
		names = append(names, c.Name)
	}
	return strings.Join(names, ",")
}

func (t *mirrorTable) text(row mirrorRow) string {
	var values []string
	for _, c := range t.schema.Columns {
		values = append(values, orNull(row[c.ID]))
	}
	return strings.Join(values, ",")
}

func (t *mirrorTable) row(values []*string) mirrorRow {
	row := mirrorRow{}
	for i, c := range t.schema.Columns {
		row[c.ID] = values[i]
	}
	return row
}

func (t *mirrorTable) key(values []*string) (key string) {
	for _, at := range t.schema.Key {
		key += *values[at] + "\x00"
	}
	return key
}

var kindNames = strings.Fields("none schema read insert update delete truncate reload drop end consistent")

// applyBatch applies the rows that a textBatches has built.
func (m *mirror) applyBatch(e database.Event) {
	batch := e.Batch
	for row := range batch.N {
		e.Batch, e.Values = nil, make([]*string, len(batch.Columns))
		for i := range batch.Columns {
			if c := &batch.Columns[i]; !c.Null(row) {
				e.Values[i] = &c.Texts[row]
			}
		}
		m.apply(&e)
	}
}

func (m *mirror) apply(e *database.Event) {
	if e.Batch != nil {
		m.applyBatch(*e)
		return
	}
	m.counts[e.Kind]++
	if e.Kind == database.EventConsistent {
		return
	} else if m.config.Log {
		m.addUp(e)
		return
	}
	t, text := m.tables[e.Table.ID], kindNames[e.Kind]+" "+e.Table.Name
	switch {
	case e.Kind == database.EventSchema:
		if m.applySchema(e, t); e.Previous == e.Table {
			return
		}
		text += " " + columnNames(e.Table)
	case t == nil || t.schema != e.Table:
		m.t.Fatalf("%s has a schema that was not announced", text)
	case e.Kind == database.EventDrop:
		delete(m.tables, e.Table.ID)
		if !e.Gone {
			text = "unselect " + e.Table.Name
		}
	case e.Kind == database.EventTruncate, e.Kind == database.EventReload:
		clear(t.rows)
	case e.Kind != database.EventSnapshotEnd:
		if m.applyRow(e, t); e.Values != nil {
			text += fmt.Sprintf(" %.40s", t.text(t.row(e.Values)))
		}
	}
	m.events = append(m.events, text)
}

func (m *mirror) applySchema(e *database.Event, t *mirrorTable) {
	for id, other := range m.tables {
		if id != e.Table.ID && other.schema.TableName == e.Table.TableName {
			m.t.Fatalf("two tables have the name %v", e.Table.TableName)
		}
	}
	if (t == nil) != (e.Previous == nil) || t != nil && columnNames(t.schema) != columnNames(e.Previous) {
		m.t.Fatalf("the previous schema of %s is %v, and the mirror has %v", e.Table.Name, e.Previous, t)
	}
	if t == nil {
		m.tables[e.Table.ID] = &mirrorTable{e.Table, map[string]mirrorRow{}}
		return
	}
	for _, c := range e.Table.Columns {
		if slices.ContainsFunc(t.schema.Columns, func(old database.ColumnSchema) bool { return old.ID == c.ID }) {
			continue
		}
		for key, row := range t.rows {
			t.rows[key] = maps.Clone(row)
			t.rows[key][c.ID] = c.Initial
		}
	}
	t.schema = e.Table
}

func (m *mirror) applyRow(e *database.Event, t *mirrorTable) {
	keyed := len(t.schema.Key) > 0
	if e.Before != nil && keyed {
		delete(t.rows, t.key(e.Before))
	} else if e.Before != nil {
		before, count := t.text(t.row(e.Before)), len(t.rows)
		for key, row := range t.rows {
			if t.text(row) == before {
				delete(t.rows, key)
				break
			}
		}
		if len(t.rows) == count && !m.config.SkipSnapshot {
			m.t.Logf("%s has no row %.100s; the table must be read again", t.schema.Name, before)
		}
	}
	if e.Values == nil {
		return
	}
	m.serial++
	key := fmt.Sprint(m.serial)
	if keyed {
		key = t.key(e.Values)
	}
	if t.rows[key] != nil && !e.Replaces {
		m.t.Fatalf("%s of %s repeats the key %q", kindNames[e.Kind], t.schema.Name, key)
	}
	t.rows[key] = t.row(e.Values)
}
