package pipeline

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/weirstream/weir/connectors"
	"github.com/weirstream/weir/connectors/database"
	"github.com/weirstream/weir/connectors/internal/replica"
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/internal/cdcreport"
	"github.com/weirstream/weir/sql/column"
	"github.com/weirstream/weir/sql/types"
)

// This file reads both sides of a verification in one form: the rows of a target, and those of its source tables after
// the pipeline's transforms. Each row is reduced to two hashes, of its key and of all its compared columns.
//
// A first pass over both sides finds the suspects: the keys whose rows differ. A suspect may only be a change that the
// job has not committed yet, so verify.go reads its rows again before it reports a difference.

const (
	// maxLookups is the largest number of suspects that are looked up by key. With more, the source table is scanned.
	maxLookups = 5000
	// maxKeyText, in characters, bounds the text of a key, which in a table without a key is the whole row.
	maxKeyText = 200
)

// comparison is the verification of one target.
type comparison struct {
	cdcreport.Comparison
	name   replica.Name
	inputs []*input

	table    *replica.Table      // the columns that are compared
	identity []int               // the columns that identify a row: the key, or all columns if there is none
	lacking  []string            // the columns that cannot be read from the target
	byKey    bool                // the source can be read by the key of the target
	suspects map[uint64]*suspect // by the hash of the key
}

// input is a table of the source that is routed to a target.
type input struct {
	schema *database.TableSchema
	mapped *mappedTable
}

// giveUp ends the comparison with a problem, unless that is nil.
func (c *comparison) giveUp(problem error) {
	if problem != nil && c.Problem == "" {
		c.Problem, c.suspects = problem.Error(), nil
	}
}

// prepare decides which columns are compared. It begins with those of all source tables, drops the ones that merge has
// ruled out, and then the ones that cannot be read from the target. It fails if that drops a column of the key.
func (v *verifier) prepare(ctx context.Context, c *comparison) (err error) {
	var columns []replica.Column
	for _, in := range c.inputs {
		if in.mapped, err = v.tableOf(in.schema, nil); err != nil {
			return err
		}
		if columns, err = c.merge(columns, in.mapped); err != nil {
			return err
		}
	}
	first := c.inputs[0].mapped
	key := keyNames(first.Table)
	dropUncompared := func() error {
		t := *first.Table
		t.Columns = slices.DeleteFunc(slices.Clone(columns), func(k replica.Column) bool { return slices.Contains(c.Uncompared, k.Name) })
		t.Key, c.table = nil, &t
		for _, name := range key {
			t.Key = append(t.Key, columnNamed(t.Columns, name))
			if slices.Contains(c.Uncompared, name) {
				return fmt.Errorf("the column %s of the key cannot be compared", name)
			}
		}
		return nil
	}
	if err := dropUncompared(); err != nil {
		return err
	}
	c.lacking, err = v.target.Uncompared(ctx, c.table, c.name)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	c.Uncompared = append(c.Uncompared, c.lacking...)
	if err := dropUncompared(); err != nil {
		return err
	}
	c.identity = c.table.Key
	if len(key) == 0 {
		c.identity = indexesOf(c.table.Columns)
	}
	c.byKey, c.suspects = len(c.inputs) == 1 && first.readsByKey(), map[uint64]*suspect{}
	return nil
}

func keyNames(t *replica.Table) (names []string) {
	for _, at := range t.Key {
		names = append(names, t.Columns[at].Name)
	}
	return names
}

func columnNamed(columns []replica.Column, name string) int {
	return slices.IndexFunc(columns, func(c replica.Column) bool { return c.Name == name })
}

func indexesOf(columns []replica.Column) []int {
	all := make([]int, len(columns))
	for i := range all {
		all[i] = i
	}
	return all
}

// merge adds the columns of a source to those of the others. It notes those that cannot be compared: the ones that are not a function of
// the row, and the ones whose values have different forms in different sources.
func (c *comparison) merge(columns []replica.Column, m *mappedTable) ([]replica.Column, error) {
	if !slices.Equal(keyNames(m.Table), keyNames(c.inputs[0].mapped.Table)) {
		return nil, fmt.Errorf("%s and %s have different keys", c.Sources[0], m.Source)
	}
	var volatile []int
	if m.transform != nil {
		var filter bool
		volatile, filter = m.transform.volatile()
		if filter {
			return nil, fmt.Errorf("the rows of %s do not determine those of the target: its transform keeps deleted rows, or filters by the "+
				"time, by metadata of the change or at random", m.Source)
		}
	}
	for i, k := range m.Columns {
		at, comparable := columnNamed(columns, k.Name), !slices.Contains(volatile, i)
		if at < 0 {
			columns, at = append(columns, k), len(columns)
		}
		t := &columns[at].Type
		if len(c.inputs) > 1 && !slices.Contains(m.Key, i) { // another source may lack it
			t.NotNull, k.Type.NotNull = false, false
		}
		switch {
		case t.String() == k.Type.String():
		case t.IsWhole() && k.Type.IsWhole():
			t.Kind = max(t.Kind, k.Type.Kind)
		case t.IsText() && k.Type.IsText():
			*t = text
		default:
			comparable = false
		}
		if !comparable && !slices.Contains(c.Uncompared, k.Name) {
			c.Uncompared = append(c.Uncompared, k.Name)
		}
	}
	return columns, nil
}

// plainKey matches the source's types for which a value, printed from the target, can be used to look its row up.
var plainKey = regexp.MustCompile(`^((tiny|small|medium|big)?int(eger)?|text|string|uuid|character varying|varchar)\b`)

// readsByKey reports whether the key of a target's row selects its row in the source.
func (m *mappedTable) readsByKey() bool {
	if len(m.Key) == 0 || len(m.Key) != len(m.source.Key) {
		return false
	}
	for i, at := range m.Key {
		t := m.Columns[at].Type
		if m.transform != nil {
			at = sourceColumn(m.transform.outputs[at], len(m.source.Columns))
		}
		if at != m.source.Key[i] || !plainKey.MatchString(m.source.Columns[at].Type) || !t.IsWhole() && !t.IsText() {
			return false
		}
	}
	return true
}

// lookups returns the source's keys of all suspects, or nil if the table has to be scanned.
func (c *comparison) lookups() (keys [][]string) {
	if !c.byKey || len(c.suspects) > maxLookups {
		return nil
	}
	for _, s := range c.suspects {
		if s.lookup == nil {
			return nil
		}
		keys = append(keys, s.lookup)
	}
	slices.SortFunc(keys, slices.Compare)
	return keys
}

// rowRef is a row of a borrowed batch that has the compared columns.
type rowRef struct {
	batch *column.Batch
	row   int
}

// visitor is called for each row, with the hash of its identity and the hash of all its compared values. key is below
// prime, as the checksums require.
type visitor func(key, row uint64, at rowRef)

// describe returns the identity of a row twice: as text for the report, and as the values by which readRows looks it
// up.
func (c *comparison) describe(at rowRef, zone *time.Location) (key string, lookup []string) {
	var words []string
	for _, i := range c.identity {
		k := c.table.Columns[i]
		value := at.batch.Columns[i].Value(k.Type, at.row)
		printed := strings.Clone(types.Text(k.Type, value, zone))
		if c.byKey {
			lookup = append(lookup, printed)
		}
		if value != nil && k.Type.IsText() {
			printed = "'" + strings.ReplaceAll(printed, "'", "''") + "'"
		}
		words = append(words, k.Name+" = "+printed)
	}
	key = strings.Join(words, ", ")
	if letters := []rune(key); len(letters) > maxKeyText {
		key = string(letters[:maxKeyText]) + "…"
	}
	return key, lookup
}

// hasher returns a function that passes the rows of batches with the compared columns to visit.
func (v *verifier) hasher(c *comparison, visit visitor) func(*column.Batch) {
	ts, all := c.table.Types(), indexesOf(c.table.Columns)
	var keys, rows []uint64
	return func(b *column.Batch) {
		keys, rows = slices.Grow(keys[:0], b.N)[:b.N], slices.Grow(rows[:0], b.N)[:b.N]
		selected := b.Selected()
		b.Hash(ts, c.identity, selected, keys)
		b.Hash(ts, all, selected, rows)
		for _, i := range selected {
			visit(keys[i]%prime, rows[i], rowRef{b, int(i)})
		}
		v.progress.Rows += int64(len(selected))
		v.report(v.progress)
	}
}

// readTarget visits the rows of a target. One that does not exist has none.
func (v *verifier) readTarget(ctx context.Context, c *comparison, visit visitor) error {
	hash := v.hasher(c, visit)
	err := v.target.ReadTarget(ctx, c.table, c.name, func(b *column.Batch) error {
		hash(b)
		return ctx.Err()
	})
	if err != nil {
		if _, lookedUp := v.target.Uncompared(ctx, c.table, c.name); errors.Is(lookedUp, fs.ErrNotExist) {
			return nil
		}
	}
	return err
}

// readSource visits the rows that a target should have: all, or those of some keys. They pass through the job's own conversion.
func (v *verifier) readSource(ctx context.Context, c *comparison, keys [][]string, visit visitor) error {
	hash := v.hasher(c, visit)
	for _, in := range c.inputs {
		var refused error
		convert := &converter{
			definition: v.definition, tables: map[uint64]*tableRows{}, orders: map[keySpace]*keyOrder{},
			now:    func() time.Time { return time.Unix(0, 0) }, // what depends on it is not compared
			refuse: func(_ *replica.Table, reason error) { refused = reason },
			emit:   func(b *replica.Batch, _ flow.Time) { hash(c.arrange(b)) },
		}
		err := v.readRows(ctx, in.schema.TableName, keys, func(e *database.Event) error {
			if e.Kind != database.EventSchema {
				convert.take(e)
			} else if !sameSchema(e.Table, in.schema) {
				refused = fmt.Errorf("the schema of %s has changed during the comparison; verify it again", in.mapped.Source)
			}
			if refused != nil {
				return connectors.Permanent(refused)
			}
			return ctx.Err()
		})
		if err == nil {
			convert.Flush()
		}
		if refused != nil {
			return refused
		} else if err != nil {
			return err
		}
	}
	return nil
}

func sameSchema(a, b *database.TableSchema) bool {
	same := func(x, y database.ColumnSchema) bool { return x.Name == y.Name && x.Type == y.Type }
	return slices.Equal(a.Key, b.Key) && slices.EqualFunc(a.Columns, b.Columns, same)
}

// arrange returns the compared columns of a source's batch. Those that only other sources have are NULL.
func (c *comparison) arrange(b *replica.Batch) *column.Batch {
	out := b.Rows
	out.Columns = make([]column.Column, len(c.table.Columns))
	for i, k := range c.table.Columns {
		if at := columnNamed(b.Table.Columns, k.Name); at >= 0 {
			out.Columns[i] = b.Rows.Columns[at]
			continue
		}
		out.Columns[i].Grow(k.Type.Physical(), out.N)
		for row := range out.N {
			out.Columns[i].SetNull(row)
		}
	}
	return &out
}
