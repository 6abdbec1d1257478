package state

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"hash/crc32"

	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/state/schema"
)

// One list may be larger than memory, and so may its section. This file reads such sections in pieces, without the job's codecs.

// pieceBytes is about the size of a piece of a long list.
const pieceBytes = 256 << 10

// Piece is some entries of a keyed state, in the form of a section.
type Piece struct {
	Section
	// Body is fresh memory that the reader may keep.
	Body []byte
	// Changed is as for SnapshotFile.Entries.
	Changed Hashes
	// Continued says that Body has one entry, with further elements for the list of the piece before.
	Continued bool
}

// Pieces is Entries that cuts long lists into several pieces.
func (f *SnapshotFile) Pieces(operator, name string, want func(group int) bool, read func(Piece) error) error {
	wanted := func(s Section) bool { return s.Kind == Keyed && want(s.KeyGroup) }
	return f.layers(operator, name, want, func(f *SnapshotFile, changed Hashes) error {
		for _, e := range f.index {
			if e.Operator != operator || e.Name != name || !wanted(e.Section) {
				continue
			}
			if err := f.piecesOf(e, func(body []byte, continued bool) error { return read(Piece{e.Section, body, changed, continued}) }); err != nil {
				return err
			}
		}
		whole := func(s Section, body []byte) error { return read(Piece{s, body, changed, false}) }
		return f.eachOfTables(operator, name, wanted, whole, func(s Section, l storedList) error {
			chunks := 0
			return l.each(func(n uint64, elements []byte) error {
				chunks++
				return read(Piece{s, append(listHeader(l.flags, l.key, n), elements...), changed, chunks > 1})
			})
		})
	})
}

// listHeader is the front of a section that has one list, of n elements.
func listHeader(f flags, key []byte, n uint64) []byte {
	return binary.AppendUvarint(append([]byte{byte(f), 1, 0, 0, 0}, key...), n)
}

func (f *SnapshotFile) layoutOf(s Section) (*schema.Layout, error) {
	format, err := f.WholeFormat(s)
	return schema.ParseLayout(format), err
}

func (f *SnapshotFile) piecesOf(e entry, read func(body []byte, continued bool) error) error {
	placed := func(err error) error {
		if err != nil {
			return fmt.Errorf("%s: %v: %w", f.name, e.Section, err)
		}
		return nil
	}
	if e.len > 2*coldBody {
		layout, err := f.layoutOf(e.Section)
		if err != nil {
			return err
		}
		if layout.IsList() {
			if err := f.copyBody(e, func([]byte) error { return nil }); err != nil { // no piece of a damaged section is shown
				return err
			}
			return placed(cutLists(&sectionReader{from: f.open(e), entry: e, ahead: pieceBytes, reuse: true}, layout, read))
		}
	}
	body, err := f.body(e)
	if err != nil {
		return err
	}
	return placed(read(body, false))
}

// copyBody hands a section to out in pieces, each valid during the call. It compares the checksum after the last one.
func (f *SnapshotFile) copyBody(e entry, out func([]byte) error) error {
	buf, sum := make([]byte, min(e.len, 4*coldBody)), uint32(0)
	in := f.open(e)
	for at := int64(0); at < e.len; at += int64(len(buf)) {
		buf = buf[:min(int64(len(buf)), e.len-at)]
		if err := readFull(in, buf); err != nil {
			return fmt.Errorf("%s: %v: %w", f.name, e.Section, err)
		}
		sum = crc32.Update(sum, castagnoli, buf)
		if err := out(buf); err != nil {
			return err
		}
	}
	if sum != e.sum {
		return f.damaged("%v: checksum does not match", e.Section)
	}
	return nil
}

// cutLists makes one piece or more of each list in a section.
func cutLists(in *sectionReader, layout *schema.Layout, read func(body []byte, continued bool) error) error {
	var f flags
	var keys uint32
	in.parse(func(buf []byte) (rest []byte, err error) {
		f, keys, rest, err = readHead(buf)
		return rest, err
	})
	var key, element, elements []byte
	for ; keys > 0 && in.err == nil; keys-- {
		var left uint64
		in.parse(func(buf []byte) (rest []byte, err error) {
			if key, rest, err = layout.CutKey(buf); err == nil {
				left, rest, err = readLength(rest)
			}
			return rest, err
		})
		key = bytes.Clone(key)
		for n, continued := uint64(0), false; left > 0 && in.err == nil; left-- {
			in.parse(func(buf []byte) (rest []byte, err error) {
				element, rest, err = layout.CutElement(byte(f), buf)
				return rest, err
			})
			if n, elements = n+1, append(elements, element...); in.err != nil || left > 1 && len(elements) < pieceBytes {
				continue
			}
			if err := read(append(listHeader(f, key, n), elements...), continued); err != nil {
				return err
			}
			n, elements, continued = 0, elements[:0], true
		}
	}
	return in.end()
}

// storedList is a list in runs that has a front. It is valid during the call that it is given to.
type storedList struct {
	flags  flags
	key    []byte
	front  listFront
	chunks RunScanner
	tail   []byte // the payload in the key's entry
}

// each visits the chunks and then the tail.
func (l storedList) each(visit func(n uint64, elements []byte) error) error {
	chunk := func(_, payload []byte) error {
		n, elements, err := readLength(payload)
		if err != nil {
			return err
		}
		return visit(n, elements)
	}
	if err := l.chunks(l.front.chunk(l.front.from), l.front.chunk(l.front.to), chunk); err != nil {
		return err
	}
	return chunk(nil, l.tail)
}

// len is the number of elements. each reports a tail that does not parse.
func (l storedList) len() uint64 {
	n, _ := binary.Uvarint(l.tail)
	return n + uint64(l.front.n)
}

// payload is the whole list.
func (l storedList) payload() ([]byte, error) {
	whole := binary.AppendUvarint(nil, l.len())
	err := l.each(func(_ uint64, elements []byte) error {
		whole = append(whole, elements...)
		return nil
	})
	return whole, err
}

// writeTo writes the list as a section of its own.
func (l storedList) writeTo(w *SnapshotWriter, s Section) error {
	if err := w.Write(s, listHeader(l.flags, l.key, l.len())); err != nil {
		return err
	}
	return l.each(func(_ uint64, elements []byte) error { return w.extend(elements) })
}

// measure returns the size and the front of what writeTo writes.
func (l storedList) measure() (size int64, head []byte, err error) {
	head = listHeader(l.flags, l.key, l.len())
	err = l.each(func(_ uint64, elements []byte) error {
		size += int64(len(elements))
		return nil
	})
	return size + int64(len(head)), head, err
}

// cutState reads one state of a Backend, without the values that had expired at the checkpoint.
func (c *sectionCutter) cutState(scan RunScanner, state int) error {
	c.head, c.counted = []byte{c.table.Head[2*state], 0, 0, 0, 0}, true
	fronts, chunks, err := c.table.openFronts(state)
	if err != nil {
		return err
	}
	layout, err := c.table.file.layoutOf(c.sec)
	if err != nil {
		return err
	}
	cutoff := c.table.cutoff(state)
	return c.byGroup(scan, func(hash uint64, key, entry []byte) error {
		return eachPart(entry, func(i int, payload []byte) (err error) {
			if i != state {
				return nil
			}
			if front, ok := fronts[string(key)]; ok { // the checkpoint has trimmed it
				list := storedList{flags(c.head[0]), key, front, chunks, payload}
				if isList := c.table.Head[2*state+1] == 1; isList && c.long != nil && front.bytes >= pieceBytes {
					c.sec.KeyGroup = flow.KeyGroup(hash, c.table.MaxGroups)
					return c.long(c.sec, list)
				}
				payload, err = list.payload()
			} else if cutoff != flow.MinTime {
				if payload = layout.Alive(payload, int64(cutoff)); payload == nil {
					return nil
				}
			}
			if err != nil {
				return err
			}
			return c.add(hash, key, payload)
		})
	})
}
