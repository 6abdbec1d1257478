//go:build linux

package main

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"
	"testing"
)

// historyException is a case in which the manual promises less than the checks demand.
type historyException struct {
	sink     string // "" for all
	archives bool   // it is only for the behaviors lenient and ignore
	table    string

	unselected bool   // the job leaves the table out
	stop       string // the job may stop the table, with these words
	gaps       bool   // the target may miss changes; it must still have the present rows
}

// historyExceptions are all the known exceptions.
var historyExceptions = []historyException{
	// Without a key, an update or a delete stops a table in Elasticsearch.
	{sink: "elasticsearch", table: "keyless", unselected: true},
	// The table "gaps" is revoked for a while, or replaced as a whole. Its new snapshot takes the place of the changes.
	{archives: true, table: "gaps", gaps: true, stop: "it was stopped before"},
}

func (e historyException) applies(j *historyJob, table string) bool {
	return e.table == table && (e.sink == "" || e.sink == j.name) && (!e.archives || j.h.archives())
}

// Some tables are renamed, and others are dropped: a target refuses to mix a new table with one that was dropped under another name.
var renamedTables, droppedTables = []string{"r", "s"}, []string{"d", "e"}

// lastingColumns are in every table of SQL, and are never dropped or renamed. id identifies a row, and v is the number of the statement
// that has written it.
var lastingColumns = []string{"id", "k", "v", "n", "note", "price", "day"}

// usersColumn is added to targets by their user. withheldColumn is one that the jobs may not read.
const usersColumn, withheldColumn = "mine", "secret"

func pickOne(rng *rand.Rand, choices ...string) string { return choices[rng.IntN(len(choices))] }

// historyRow has the text of each value that is not NULL.
type historyRow map[string]string

// rowOf converts the values of any reader. It is nil for nil.
func rowOf(values map[string]any) historyRow {
	if values == nil {
		return nil
	}
	row := historyRow{}
	for name, value := range values {
		if bytes, ok := value.([]byte); ok {
			value = string(bytes)
		}
		text := fmt.Sprint(value)
		switch {
		case value == nil, strings.HasPrefix(name, "_weir_"):
			continue
		case name == "day":
			text = text[:min(len(text), len("2024-02-29"))]
		case strings.HasPrefix(name, "price"):
			if number, err := strconv.ParseFloat(text, 64); err == nil { // the scale is no difference
				text = fmt.Sprint(number)
			}
		}
		row[name] = text
	}
	return row
}

func (r historyRow) key() string { return cmp.Or(r["id"], r["_id"]) }

// version returns v, which is a field in a document of MongoDB. It is 0 for a row without one.
func (r historyRow) version() int {
	var document struct{ V int }
	if json.Unmarshal([]byte(r["document"]), &document) != nil {
		document.V, _ = strconv.Atoi(r["v"])
	}
	return document.V
}

// tableState is a table as a query has shown it after a statement.
type tableState struct {
	target  string
	name    string // "" if it has been dropped
	columns []string
	rows    []historyRow

	ddl       bool   // the log has no changes for the rows that are gone or altered
	recopies  bool   // the statement may make a job copy the table
	complete  bool   // it is new, and a log is promised all of its changes
	forgotten bool   // it is dropped, and a job that has not met it cannot tell its changes
	unlogged  bool   // a job cannot read the changes around it from the log
	restarts  bool   // it makes a first snapshot start over
	column    string // the column that the statement has added or converted
	renamed   string // the new name of a column
}

// rowChange is one entry in the past of a key.
type rowChange struct {
	row      historyRow // nil if it is removed
	copies   int        // a table without a key may have equal rows
	op       string     // c, u or d; "" for a row that DDL has removed
	round    int
	promised bool // no first snapshot can take its place in a log
}

// tableRecord is the past of the tables that have had one target. They do not share keys.
type tableRecord struct {
	tableState
	past      map[string][]rowChange
	changedAt map[string]int // by column: the version at its last DDL
	renamedAt map[string]int
	unsettled map[int]bool    // the rounds in which a copy of it may have been pending
	followed  bool            // its changes are promised to a log
	met       bool            // it has been compared
	copiedIn  map[int]bool    // the rounds in which the source could not report all of its changes
	removed   map[string]bool // the keys that a truncation or a drop has removed, which a log is told to ignore
}

// record holds the states that the source's tables have had during a history.
type record struct {
	tables   map[string]*tableRecord
	version  int
	round    int
	changes  int
	shapes   map[string]string // the columns of the lasting tables at the last comparison
	reshaped bool              // those differ from the ones at the previous comparison
}

func newRecord() *record { return &record{tables: map[string]*tableRecord{}} }

func (r *record) nextVersion() int {
	r.version++
	return r.version
}

// names returns the targets, beginning with the one that is written last.
func (r *record) names() []string {
	others := slices.DeleteFunc(slices.Sorted(maps.Keys(r.tables)), func(name string) bool { return name == "mark" })
	return append([]string{"mark"}, others...)
}

// add records the states that a committed transaction has gone through. No statement changes a key twice.
func (r *record) add(states ...tableState) {
	for _, s := range states {
		t := r.tables[s.target]
		if t == nil {
			t = &tableRecord{past: map[string][]rowChange{}, changedAt: map[string]int{}, renamedAt: map[string]int{}, unsettled: map[int]bool{}}
			t.copiedIn, t.removed = map[int]bool{}, map[string]bool{}
			r.tables[s.target] = t
		}
		if t.name == "" {
			t.followed, t.met, s.recopies = s.complete, false, true
		}
		t.copiedIn[r.round] = t.copiedIn[r.round] || s.unlogged || !t.met && t.name != "" && s.restarts
		if s.recopies { // a comparison may succeed before a copy that changes nothing
			t.unsettled[r.round], t.unsettled[r.round+1] = true, true
		}
		t.changedAt[s.column], t.changedAt[s.renamed], t.renamedAt[s.renamed] = r.version, r.version, r.version
		before, after := byKey(t.rows), byKey(s.rows)
		for key, rows := range before {
			if s.forgotten && !t.met {
				t.forget(key)
			}
			if after[key] == nil && s.ddl {
				t.past[key] = append(t.past[key], rowChange{round: r.round})
				t.removed[key] = t.removed[key] || !s.unlogged
			} else if after[key] == nil {
				t.past[key], r.changes = append(t.past[key], rowChange{nil, len(rows), "d", r.round, t.followed}), r.changes+1
			}
		}
		for key, rows := range after {
			c := rowChange{rows[0], len(rows), "c", r.round, t.followed}
			if before[key] != nil {
				c.op = "u"
			}
			if before[key] == nil || before[key][0].version() != c.row.version() {
				t.past[key], r.changes = append(t.past[key], c), r.changes+1
			}
		}
		t.tableState = s
	}
}

func (t *tableRecord) forget(key string) {
	for i := range t.past[key] {
		t.past[key][i].promised = false
	}
}

// compared notes that the jobs have caught up.
func (r *record) compared() {
	for _, t := range r.tables {
		t.followed, t.met = true, true
	}
	shapes := map[string]string{}
	for _, name := range renamedTables {
		shapes[name] = strings.Join(slices.Sorted(slices.Values(r.tables[name].columns)), " ")
	}
	r.reshaped, r.shapes = r.shapes != nil && !maps.Equal(shapes, r.shapes), shapes
}

func byKey(rows []historyRow) map[string][]historyRow {
	all := map[string][]historyRow{}
	for _, row := range rows {
		all[row.key()] = append(all[row.key()], row)
	}
	return all
}

// check returns an error unless a target is right.
func (j *historyJob) check(name string) error {
	c := targetCheck{tableRecord: j.h.tables[name], behavior: j.h.behavior, archive: j.h.archives(), altered: j.altered[name]}
	for _, e := range historyExceptions {
		if e.applies(j, name) && (e.unselected || j.stopped[name]) {
			return nil
		}
		c.gaps = c.gaps || e.applies(j, name) && e.gaps
	}
	if j.sink.messages != nil {
		messages, err := j.sink.messages(j.h.name, name)
		return cmp.Or(err, c.checkLog(messages), c.checkSum(messages))
	}
	columns, rows, err := j.sink.read(j.h.name, name)
	switch {
	case err != nil:
		return err
	case c.name == "" && !c.archive && columns != nil && !j.sink.keepsTables:
		return errors.New("the target of the dropped table still exists")
	case c.name == "" && !c.archive:
		return nil
	}
	return errors.Join(c.checkColumns(columns), c.checkRows(rows))
}

// targetCheck compares one target with the record of its source.
type targetCheck struct {
	*tableRecord
	behavior               string
	archive, altered, gaps bool
}

// copied returns the columns that the target must have.
func (c targetCheck) copied() []string {
	return slices.DeleteFunc(slices.Clone(c.columns), func(name string) bool {
		return c.behavior == "ignore" && name != "_id" && name != "document" && !slices.Contains(lastingColumns, name)
	})
}

func (c targetCheck) checkColumns(columns []string) error {
	want := c.copied()
	if c.altered {
		want = append(want, usersColumn)
	}
	lacks := slices.ContainsFunc(want, func(name string) bool { return !slices.Contains(columns, name) })
	exceeds := slices.ContainsFunc(columns, func(name string) bool {
		return name == withheldColumn || !c.archive && !slices.Contains(want, name) && !strings.HasPrefix(name, "_weir_") &&
			(!c.displaces() || !strings.Contains(name, "_"))
	})
	if lacks || exceeds {
		return fmt.Errorf("the target has the columns %v, want %v", columns, want)
	}
	return nil
}

// displaces reports whether the target may keep the values of a column's earlier type in NAME_1.
func (c targetCheck) displaces() bool { return c.archive || c.behavior == "try_evolve" }

// maxDisplaced bounds how often a history reuses the name of a column, or changes its type.
const maxDisplaced = 50

// differs compares a row in the copied columns, except those that DDL has affected since the row was written.
func (c targetCheck) differs(got, want historyRow, affectedAt map[string]int) bool {
	return got.version() != want.version() || got["note"] != want["note"] || slices.ContainsFunc(c.copied(), func(name string) bool {
		value := got[name]
		for n := 1; c.displaces() && value == "" && n <= maxDisplaced && want.version() <= c.changedAt[name]; n++ {
			if older := got[fmt.Sprint(name, "_", n)]; older == want[name] {
				value = older
			}
		}
		return want.version() > affectedAt[name] && value != want[name]
	})
}

// checkRows checks a mirror or an archive.
func (c targetCheck) checkRows(rows []historyRow) error {
	var faults []error
	got, want := byKey(rows), byKey(c.rows)
	var affectedAt map[string]int
	if c.archive { // the older values of a renamed column stay under its old name
		affectedAt = c.renamedAt
	}
	for key, rows := range want {
		wrong := func(row historyRow) bool { return c.differs(row, rows[0], affectedAt) }
		if len(got[key]) != len(rows) || slices.ContainsFunc(got[key], wrong) {
			faults = append(faults, fmt.Errorf("key %s: got %.60v, want %.60v", key, got[key], rows))
		}
	}
	for key := range got {
		if c.past[key] == nil {
			faults = append(faults, fmt.Errorf("the source never had %.60v", got[key]))
		}
	}
	for key, past := range c.past {
		if want[key] != nil {
			continue
		}
		is := func(row historyRow) bool {
			return row == nil && got[key] == nil ||
				row != nil && len(got[key]) == 1 && got[key][0].version() == row.version() && got[key][0]["note"] == row["note"]
		}
		if kept := c.kept(past); !slices.ContainsFunc(kept, is) {
			faults = append(faults, fmt.Errorf("key %s, after %s: got %.60v, want one of %.60v", key, describePast(past), got[key], kept))
		}
	}
	return firstFaults(faults)
}

// kept returns the rows that the target may have for a key that the source no longer has. nil stands for none. An archive has the last
// row that DDL has removed. If a copy was pending then, it may lack the changes of that round instead.
func (c targetCheck) kept(past []rowChange) (rows []historyRow) {
	last := past[len(past)-1]
	if !c.archive || last.op != "" && !c.gaps {
		return []historyRow{nil}
	}
	for _, change := range slices.Backward(past) {
		if change.op == "" {
			last = change
			continue
		}
		rows = append(rows, change.row)
		if !c.gaps && (!c.unsettled[last.round] || max(change.round, 1) < last.round) { // no comparison follows round 0
			return rows
		}
	}
	return append(rows, nil)
}

func firstFaults(faults []error) error {
	if len(faults) == 0 {
		return nil
	}
	slices.SortFunc(faults, func(a, b error) int { return strings.Compare(a.Error(), b.Error()) })
	return fmt.Errorf("%d faults, such as:\n%w", len(faults), errors.Join(faults[:min(4, len(faults))]...))
}

func describePast(past []rowChange) (text []string) {
	for _, c := range past {
		text = append(text, fmt.Sprintf("%s%d/round %d", cmp.Or(c.op, "DDL"), c.row.version(), c.round))
	}
	return text
}

// historyMessage is a message of a topic.
type historyMessage struct {
	op            string
	before, after historyRow
	correction    bool
	key           string // of the message, which changes with the primary key
}

func (m historyMessage) String() string { return fmt.Sprint(m.op, m.after.version()) }

// repeats reports whether a message comes from a later copy.
func (m historyMessage) repeats() bool {
	return m.correction || m.op == "u" && maps.Equal(m.before, m.after)
}

// checkLog checks that a topic has the changes of each key once and in order, and the updates of all keys in the source's order.
func (c targetCheck) checkLog(messages []historyMessage) error {
	var faults []error
	changes, last, newest := map[string][]historyMessage{}, map[string]historyRow{}, 0
	corrected := map[string]bool{}
	for _, m := range messages {
		key := cmp.Or(m.after.key(), m.before.key())
		last[key], corrected[key] = m.after, corrected[key] || m.correction
		existed := func(row historyRow) bool {
			return slices.ContainsFunc(c.past[key], func(p rowChange) bool { return p.row != nil && p.row.version() == row.version() })
		}
		switch {
		case c.past[key] == nil, m.after != nil && !existed(m.after), m.after[withheldColumn]+m.before[withheldColumn] != "":
			faults = append(faults, fmt.Errorf("the source never had, or has withheld, %s %.60v %.60v", m.op, m.before, m.after))
		case m.repeats():
			continue
		case m.op == "u" && m.after.version() < newest:
			faults = append(faults, fmt.Errorf("key %s: the update %d follows the update %d", key, m.after.version(), newest))
		case m.op == "u":
			newest = m.after.version()
		}
		changes[key] = append(changes[key], m)
	}
	present := byKey(c.rows)
	for key, past := range c.past {
		switch {
		case !c.explains(past, changes[key]) && !c.explainsWithCopy(past, changes[key], corrected[key]):
			faults = append(faults, fmt.Errorf("key %s: got %v, want %v; the last row is %.60v", key, changes[key], describePast(past), last[key]))
		case present[key] != nil && c.target != "keyless" && c.differs(last[key], present[key][0], c.changedAt):
			faults = append(faults, fmt.Errorf("key %s: the last row is %.60v, want %.60v", key, last[key], present[key][0]))
		case past[len(past)-1].op == "d" && last[key] != nil:
			faults = append(faults, fmt.Errorf("key %s: %.60v follows its delete", key, last[key]))
		}
	}
	return firstFaults(faults)
}

// explains reports whether messages are a row of a first snapshot, if that has found the key, and then all of its later changes.
func (c targetCheck) explains(past []rowChange, messages []historyMessage) bool {
	for seen := 0; seen <= len(past); seen++ {
		var want []historyMessage
		var row historyRow
		for i, change := range past {
			m := historyMessage{op: change.op, before: row, after: change.row}
			if row = change.row; i == seen-1 && row != nil {
				m.op, m.before = "c", nil
			} else if i < seen {
				continue
			}
			want = append(want, slices.Repeat([]historyMessage{m}, change.copies)...)
		}
		if slices.EqualFunc(messages, want, c.sameMessage) {
			return true
		}
		if seen < len(past) && past[seen].promised {
			break
		}
	}
	return false
}

// explainsWithCopy is explains for a key of which a later copy may stand for some changes: those that were not promised, if it has got a
// correction, and those that the source could not report. All others must be there, and none twice.
func (c targetCheck) explainsWithCopy(past []rowChange, messages []historyMessage, corrected bool) bool {
	var row historyRow
	for i, change := range past {
		want := historyMessage{op: change.op, before: row, after: change.row}
		row = change.row
		// PostgreSQL does not log a large value that an update leaves unchanged. It is looked up later, when its row may be gone.
		lost := c.target == "large" && len(row["note"]) > 2000 && slices.ContainsFunc(past[i:], func(p rowChange) bool { return p.row == nil })
		optional := lost || c.copiedIn[max(change.round, 1)] || !change.promised && (corrected || c.target == "keyless" || c.target == "large")
		for range change.copies {
			switch {
			case len(messages) > 0 && c.sameMessage(messages[0], want),
				len(messages) > 0 && optional && row != nil && c.sameMessage(messages[0], historyMessage{op: "c", after: row}):
				messages = messages[1:]
			case !optional:
				return false
			}
		}
	}
	return len(messages) == 0
}

// checkSum adds the new row and retracts the old row of each message, and compares the result with the table in the columns that every
// message has. A message without its old values replaces the rows that have come under the key of that message.
func (c targetCheck) checkSum(messages []historyMessage) error {
	sums := map[string]map[string]int{} // by key and row
	add := func(row historyRow, n int) {
		if row == nil {
			return
		} else if sums[row.key()] == nil {
			sums[row.key()] = map[string]int{}
		}
		text := row["document"]
		for _, name := range lastingColumns {
			if c.target != "keyless" || c.changedAt[name] == 0 { // DDL on a table without a key only leads to a warning
				text += row[name] + "|"
			}
		}
		sums[row.key()][text] += n
	}
	replaced := map[[2]string]bool{}
	for _, m := range slices.Backward(messages) {
		key := [2]string{m.key, cmp.Or(m.after.key(), m.before.key())}
		if replaced[key] {
			continue
		}
		add(m.after, 1)
		replaced[key] = m.op != "c" && m.before.version() == 0
		if !replaced[key] {
			add(m.before, -1)
		}
	}
	for _, row := range c.rows {
		add(row, -1)
	}
	var faults []error
	for key, sum := range sums {
		maps.DeleteFunc(sum, func(_ string, n int) bool { return n == 0 })
		if len(sum) > 0 && !c.removed[key] {
			faults = append(faults, fmt.Errorf("key %s, after %s: the sum is off by %.200s", key, describePast(c.past[key]), fmt.Sprint(sum)))
		}
	}
	return firstFaults(faults)
}

// sameMessage accepts an old row that has only its key, or is missing in an update.
func (c targetCheck) sameMessage(got, want historyMessage) bool {
	return got.op == want.op && (want.after == nil || !c.differs(got.after, want.after, c.changedAt)) &&
		(got.before.version() == 0 || !c.differs(got.before, want.before, c.changedAt))
}

// The checks must notice each kind of fault that they are for.
func TestHistoryChecks(t *testing.T) {
	r := newRecord()
	row := func(id, v int) historyRow { return historyRow{"id": fmt.Sprint(id), "v": fmt.Sprint(v)} }
	state := func(ddl bool, rows ...historyRow) tableState {
		return tableState{target: "t", name: "t_a", columns: []string{"id", "v"}, rows: rows, ddl: ddl}
	}
	r.add(state(true, row(1, 1), row(2, 1)), state(false, row(1, 2), row(2, 1)))
	r.round, r.tables["t"].followed = 2, true
	r.add(state(false, row(1, 3), row(2, 1)), state(false, row(1, 3)), state(true), state(false, row(3, 4)))
	mirror, archive := targetCheck{tableRecord: r.tables["t"]}, targetCheck{tableRecord: r.tables["t"], archive: true}
	all := []historyMessage{
		{"c", nil, row(1, 1), false, ""}, {"u", row(1, 1), row(1, 2), false, ""}, {"c", nil, row(2, 1), false, ""},
		{"u", nil, row(1, 3), false, ""}, {"d", row(2, 1), nil, false, ""}, {"c", nil, row(3, 4), false, ""},
	}
	for name, err := range map[string]error{
		"a mirror": mirror.checkRows([]historyRow{row(3, 4)}), "an archive": archive.checkRows([]historyRow{row(1, 3), row(3, 4)}),
		"a sum": mirror.checkSum(all),
		"another key": mirror.checkSum(slices.Concat(all[:4], all[5:],
			[]historyMessage{{"d", historyRow{"id": "2"}, nil, false, "new"}, {"d", row(2, 1), nil, true, ""}})),
		"a log":            mirror.checkLog(all),
		"a later snapshot": mirror.checkLog(slices.Concat([]historyMessage{{"c", nil, row(1, 2), false, ""}}, all[2:])),
	} {
		if err != nil {
			t.Errorf("%s: %v", name, err)
		}
	}
	for name, err := range map[string]error{
		"a stale row":       mirror.checkRows([]historyRow{row(1, 3), row(3, 4)}),
		"an invented row":   mirror.checkRows([]historyRow{row(9, 4), row(3, 4)}),
		"an erased row":     archive.checkRows([]historyRow{row(3, 4)}),
		"an outdated row":   archive.checkRows([]historyRow{row(1, 2), row(3, 4)}),
		"a missed delete":   archive.checkRows([]historyRow{row(1, 3), row(2, 1), row(3, 4)}),
		"a withheld column": archive.checkColumns([]string{"id", "v", withheldColumn}),
		"a doubled row":     mirror.checkSum(append(slices.Clone(all), historyMessage{"c", nil, row(3, 4), true, ""})),
		"a row too many":    mirror.checkSum(slices.Delete(slices.Clone(all), 4, 5)),
		"a lost change":     mirror.checkLog(slices.Delete(slices.Clone(all), 1, 2)),
		"a repeated change": mirror.checkLog(slices.Insert(slices.Clone(all), 3, all[3])),
		"a skipped backlog": mirror.checkLog([]historyMessage{{"c", nil, row(1, 3), false, ""}, all[5]}),
	} {
		if err == nil {
			t.Errorf("%s is not noticed", name)
		}
	}
}
