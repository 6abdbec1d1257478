package matview

import (
	"encoding/binary"
	"strings"

	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/operators"
	"github.com/weirstream/weir/sql/exec/internal/opstate"
	"github.com/weirstream/weir/sql/exec/rowdata"
	"github.com/weirstream/weir/state"
)

// A change log and an index each belong to one subtask, and consist of numbered pages. The pages are keyed state, so they
// spill, and are checkpointed incrementally, as rows are. A page is encoded like a row with one copy.

// pagesFormat precedes StoreFormat in the name of the pages' encoding.
const pagesFormat = "pages1,"

// IsPagesFormat reports whether the encoding of a state's values is that of a change log or an index.
func IsPagesFormat(name string) bool { return strings.HasPrefix(name, pagesFormat) }

// headerPage describes the other pages.
const headerPage = 0

// pageKey returns the key of a page of the subtask that has some of maxGroups key groups. It ends with the first number
// that makes it hash into those groups.
func pageKey(groups flow.KeyGroupRange, maxGroups int, id int64) []byte {
	prefix := rowdata.AppendInt(rowdata.AppendKeyGroups(make([]byte, 0, 16), groups), id)
	for salt := uint64(0); ; salt++ {
		if key := binary.AppendUvarint(prefix, salt); groups.Contains(flow.KeyGroup(flow.HashBytes(key), maxGroups)) {
			return key
		}
	}
}

// pages are the pages of one structure in a running subtask.
type pages struct {
	ctx   *operators.Context
	table *opstate.Table[storedRow]
}

// openPages restores the pages of a state. If the subtask now has other key groups, it has got fragments of the previous
// subtasks' structures. Those are deleted, so there is no header then.
func openPages(ctx *operators.Context, name, storeFormat string) (pages, error) {
	table, err := opstate.OpenTable(ctx, name, rowCodec(pagesFormat+storeFormat))
	p := pages{ctx, table}
	if err != nil || p.get(headerPage) != "" {
		return p, err
	}
	var stale []string
	table.ForEach(func(key string, _ *storedRow) { stale = append(stale, strings.Clone(key)) })
	for _, key := range stale {
		table.Remove(key)
		ctx.State().Trim()
	}
	return p, nil
}

// pagesPerTrim pages may be loaded before the state is brought back within its budget.
const pagesPerTrim = 256

func (p pages) key(id int64) string { return string(pageKey(p.ctx.Groups, p.ctx.MaxParallelism, id)) }

// get returns "" for a page that does not exist.
func (p pages) get(id int64) string {
	if v := p.table.Find(p.key(id)); v != nil {
		return v.row
	}
	return ""
}

// put stores a copy of page, which is not empty.
func (p pages) put(id int64, page []byte) {
	v, _ := p.table.GetOrCreate(p.key(id))
	*v = storedRow{string(page), 1}
}

func (p pages) remove(id int64) { p.table.Remove(p.key(id)) }

// Stored is the state of a table's operator in one checkpoint.
type Stored struct {
	Checkpoint                  flow.CheckpointID
	Parallelism, MaxParallelism int
	// Find returns the value of a key in a state, or nil. It is valid until the next call.
	Find func(state string, key []byte) ([]byte, error)
	// Expect announces the keys of the rows that Find gets next, up to state.MaxExpected of them.
	Expect func(keys [][]byte) error
	// Nodes belongs to the checkpoint.
	Nodes *NodeCache
}

// nodeCacheBytes bounds the pages in a nodeSet. Their items take about as much again.
const nodeCacheBytes = 2 << 20

// NodeCache has decoded nodes of indexes. The zero value is empty. It is not safe for concurrent use.
type NodeCache struct {
	inner, leaves nodeSet // apart, so that the many leaves do not displace the few nodes above them
}

type nodeSet struct {
	nodes map[nodeID][]item
	size  int
}

type nodeID struct {
	state   string
	subtask int
	page    int64
}

// node returns the items of a node, which must not be modified.
func (s Stored) node(id nodeID) ([]item, error) {
	c := &s.Nodes.inner
	if items, ok := c.nodes[id]; ok {
		return items, nil
	} else if items, ok := s.Nodes.leaves.nodes[id]; ok {
		return items, nil
	}
	page, err := s.page(id.state, id.subtask, id.page)
	if err != nil {
		return nil, err
	}
	items := decodeNode(page)
	if isLeaf(items) {
		c = &s.Nodes.leaves
	}
	if c.nodes == nil || c.size > nodeCacheBytes {
		*c = nodeSet{nodes: map[nodeID][]item{}}
	}
	c.nodes[id], c.size = items, c.size+len(page)
	return items, nil
}

// page returns a copy of a page of a subtask. Only the header may be missing, and is then empty.
func (s Stored) page(name string, subtask int, id int64) (string, error) {
	value, err := s.Find(name, pageKey(flow.Range(subtask, s.Parallelism, s.MaxParallelism), s.MaxParallelism, id))
	if err != nil || value == nil && id == headerPage {
		return "", err
	}
	d := rowdata.Decoder{Buf: value}
	if page := d.Text(); page != "" {
		return page, nil
	}
	return "", state.ErrDamaged
}

// cutInt reads what rowdata.AppendInt has written from the front of a page.
func cutInt(page string) (n int64, rest string) {
	n, width := binary.Varint([]byte(page[:min(len(page), binary.MaxVarintLen64)]))
	return n, page[width:]
}

// appendInts encodes the fields of a header.
func appendInts(buf []byte, fields ...*int64) []byte {
	for _, f := range fields {
		buf = rowdata.AppendInt(buf, *f)
	}
	return buf
}

// cutInts decodes what appendInts has written.
func cutInts(page string, fields ...*int64) (rest string) {
	for _, f := range fields {
		*f, page = cutInt(page)
	}
	return page
}
