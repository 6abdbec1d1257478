package state

import (
	"bytes"
	"fmt"
	stdmaps "maps"
	"math"
	"slices"

	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/internal/fields"
)

func (b *Backend) section(operator string, st declared) Section {
	return Section{Operator: operator, Name: sectionPrefix + st.name(), Kind: Keyed, Format: b.sectionFormat(st)}
}

// tableSpec describes the entries of states. Its Head has two bytes for each: its flags, and 1 if it is a list that may have fronts.
func (b *Backend) tableSpec(operator string, states []declared) TableSpec {
	spec := TableSpec{Form: statesForm, Groups: b.groups, MaxGroups: b.max}
	for _, st := range states {
		long := byte(0)
		if l, ok := st.(*lists); ok && l.long != nil {
			long = 1
		}
		spec.Sections, spec.Head = append(spec.Sections, b.section(operator, st)), append(spec.Head, byte(st.lifetime().flags()), long)
	}
	return spec
}

// share is Snapshot for a checkpoint that keeps the states as runs.
func (b *Backend) share(snap *Snapshot, operator string) {
	now := b.now()
	for _, st := range b.states {
		if long := trimmedFronts(st, now); long != nil {
			spec := b.tableSpec(operator, []declared{st})
			spec.Form, spec.Head = frontsForm, appendFronts(nil, long.fronts)
			snap.addTable(long.chunks.account, spec)
		}
	}
	spec := b.tableSpec(operator, b.states)
	spec.Head = appendCutoffs(spec.Head, b.states, now)
	b.cold.share(snap, spec, func(*frozenRows) rowEncoder { return b.entryEncoder(now, 0, b.groups.Len()) })
}

// settle reads what was restored for the states that wait for it. The states share their entries, so a stored table can be adopted only when all are declared.
func (b *Backend) settle() error {
	if len(b.stored) == 0 {
		return nil
	}
	tables, from := b.stored, b.restore
	if b.stored = nil; b.arrangeAs(tables) {
		if err := b.adopt(tables); err != nil {
			return err
		}
		from = from.withoutTables()
	}
	for _, st := range b.states {
		if err := b.loadFrom(from, st); err != nil {
			return err
		}
	}
	return nil
}

// arrangeAs gives the states the numbers that they have in tables. It reports false if a stored state is not declared, has another type or kind of lifetime,
// or would get expired values back.
func (b *Backend) arrangeAs(tables []*StoredTable) bool {
	var stored []declared
	added := slices.Clone(b.states)
	for _, sec := range tables[0].Sections {
		if i := slices.IndexFunc(added, func(st declared) bool { return b.section(b.operator, st) == sec }); i >= 0 {
			stored = append(stored, added[i])
			added = slices.Delete(added, i, i+1)
		}
	}
	spec := b.tableSpec(b.operator, stored)
	for _, t := range tables {
		if !slices.Equal(t.Sections, spec.Sections) || !bytes.HasPrefix(t.Head, spec.Head) || t.MaxGroups != b.max || t.revives(stored, b.now()) {
			return false
		}
	}
	b.states = append(stored, added...)
	return true
}

func (b *Backend) adopt(tables []*StoredTable) error {
	for _, t := range b.restore.tables(b.operator, frontsForm, b.groups) {
		for _, st := range b.states {
			if long := longOf(st); long != nil && b.section(b.operator, st) == t.Sections[0] {
				if err := b.adoptFronts(long, t); err != nil {
					return err
				}
			}
		}
	}
	return b.cold.adoptRows(tables)
}

func (b *Backend) adoptFronts(long *longLists, t *StoredTable) error {
	fronts, err := parseFronts(t.Head)
	if err != nil {
		return err
	}
	for key, f := range fronts {
		if b.groups.Contains(flow.KeyGroup(f.hash, b.max)) {
			long.fronts[key], long.lastID = f, max(long.lastID, f.id)
		}
	}
	return long.chunks.Adopt(t, b.groups)
}

func appendFronts(b []byte, fronts map[string]listFront) []byte {
	for _, key := range slices.Sorted(stdmaps.Keys(fronts)) {
		f := fronts[key]
		b = fields.AppendInts(fields.AppendBytes(b, key), f.hash>>32, f.hash&math.MaxUint32, f.id, f.from, f.to, uint64(f.n), uint64(f.bytes))
	}
	return b
}

func parseFronts(head []byte) (map[string]listFront, error) {
	in, fronts := fields.NewReader(head), map[string]listFront{}
	next := func() uint64 { return uint64(in.Int(math.MaxInt64)) }
	for in.More() {
		key := in.Text()
		fronts[key] = listFront{hash: next()<<32 | next(), id: next(), from: next(), to: next(), n: int(next()), bytes: int(next()), oldest: flow.MinTime}
	}
	if !in.Done() {
		return nil, fmt.Errorf("%w: the list of long lists does not parse", ErrDamaged)
	}
	return fronts, nil
}

// openFronts returns the fronts of the long lists of one state, if it has any, and what reads their chunks.
func (t *StoredTable) openFronts(state int) (map[string]listFront, RunScanner, error) {
	i := slices.IndexFunc(t.file.tables, func(o *StoredTable) bool { return o.Form == frontsForm && o.Sections[0] == t.Sections[state] })
	if i < 0 {
		return nil, nil, nil
	}
	fronts, err := parseFronts(t.file.tables[i].Head)
	if err != nil {
		return nil, nil, err
	}
	scan, err := t.file.tables[i].open()
	return fronts, scan, err
}
