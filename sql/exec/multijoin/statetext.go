package multijoin

import (
	"encoding/binary"
	"fmt"
	"strconv"
	"strings"

	"github.com/weirstream/weir/sql/column"
	"github.com/weirstream/weir/sql/exec"
	"github.com/weirstream/weir/sql/exec/internal/statetext"
	"github.com/weirstream/weir/sql/exec/rowdata"
	"github.com/weirstream/weir/state"
)

// This file names the stored formats, and prints them for users who inspect a checkpoint or savepoint. The name of a codec
// has parts that are separated by colons, and lists of columns by dots:
//
//	multijoinrows1:INPUT:KEY:KEY COLUMNS:FORM    {"key": {"id": 1}, "value": {"rows": [{"id": 1, "name": "a"}]}}
//	multijoinindex1:INPUT:KEY:WIDTH              {"key": {"hash": 7}, "value": {"locators": 3}}
//
// KEY COLUMNS are those of all keys, with which a stored row begins. Each page is printed by itself.
const rowsFormat, indexFormat = "multijoinrows1", "multijoinindex1"

// fencedRowsFormat is another name for rowsFormat, which the rows of the last input have. Release 0.5 does not know it, and so refuses
// the state. It would otherwise restore it without the waiting rows.
const fencedRowsFormat = "multijoinrows2"

func columnsText(columns []int) string {
	return strings.ReplaceAll(strings.Trim(fmt.Sprint(columns), "[]"), " ", ".")
}

// rowsFormat returns the name of the codec for rows that are stored by some columns.
func (in *input) rowsFormat(format string, by []int) string {
	all := columnsText(in.Keys)
	for _, x := range in.indexes {
		all += "." + columnsText(x.columns)
	}
	return fmt.Sprintf("%s:%d:%s:%s:%s", format, in.number, columnsText(by), all, in.format.form.Fingerprint())
}

func (in *input) indexFormat(x *index) string {
	return fmt.Sprintf("%s:%d:%s:%d", indexFormat, in.number, columnsText(x.columns), in.locatorWidth())
}

// IsFormat reports whether name, the first part of a codec's name, is that of a multi-way join.
func IsFormat(name string) bool {
	return name == rowsFormat || name == fencedRowsFormat || name == indexFormat
}

func parseNumbers(text string) (all []int) {
	for number := range strings.SplitSeq(strings.TrimSuffix(text, ")"), ".") {
		n, err := strconv.Atoi(number)
		if err != nil {
			n = -1 // the caller recovers from its use as an index, as for any damage
		}
		all = append(all, n)
	}
	return all
}

// Print prints a section of the join's state, and may panic if that is damaged. format is the name of its codec, split at
// the colons, and inputs has the columns of each input. key, unless it is nil, selects rows as in statedump.Decode.
func Print(inputs [][]exec.Named, format []string, key *string, section []byte, visit func(uint64, statetext.Object) error) error {
	var entryOf func(k uint64, p *page) statetext.Object
	if format[0] == indexFormat {
		width := parseNumbers(format[3])[0]
		entryOf = func(k uint64, p *page) statetext.Object {
			if key != nil {
				return nil
			}
			return statetext.Object{
				"key":   statetext.Object{"hash": statetext.CountJSON(int64(k >> 32))},
				"value": statetext.Object{"locators": statetext.CountJSON(int64(len(p.entries) / width))},
			}
		}
	} else {
		p, err := newRowsPrinter(inputs[parseNumbers(format[1])[0]], parseNumbers(format[2]), parseNumbers(format[3]))
		if err != nil {
			return err
		}
		entryOf = func(_ uint64, stored *page) statetext.Object { return p.entry(stored.entries, key) }
	}
	d, values := rowdata.Decoder{Buf: section[4:]}, pageCodec("")
	for range binary.LittleEndian.Uint32(section) {
		k, p := uint64(0), page{}
		pageKeyCodec.Decode(&d, &k)
		values.Decode(&d, &p)
		if d.Damaged {
			return state.ErrDamaged
		}
		if p.entries == "" {
			continue
		}
		if entry := entryOf(k, &p); entry != nil {
			if err := visit(hashOfPage(k), entry); err != nil {
				return err
			}
		}
	}
	return nil
}

// rowsPrinter prints the pages of one input.
type rowsPrinter struct {
	format     *rowFormat
	key        key
	rows, keys *statetext.RowPrinter
}

func newRowsPrinter(columns []exec.Named, keys, first []int) (p *rowsPrinter, err error) {
	p = &rowsPrinter{}
	if p.rows, err = statetext.NewRowPrinter(columns); err != nil {
		return nil, err
	}
	var keyColumns []exec.Named
	for _, c := range keys {
		keyColumns = append(keyColumns, columns[c])
	}
	p.format = newRowFormat(p.rows.Types, first)
	p.key = p.format.keyOf(keys)
	p.keys, err = statetext.NewRowPrinter(keyColumns)
	return p, err
}

// entry prints the rows of a page that have the wanted key, under the key of the first one. It returns nil if there are none.
func (p *rowsPrinter) entry(entries string, wanted *string) (entry statetext.Object) {
	var rows []any
	for entries != "" {
		row, count, rest := new(buckets).next(entries)
		entries = rest
		key := string(p.format.appendKey(nil, row, p.key))
		if wanted != nil && !p.keys.Matches(key, *wanted) {
			continue
		}
		if entry == nil {
			entry = statetext.Object{"key": p.keys.Packed(key)}
		}
		b := column.Batch{Columns: make([]column.Column, len(p.rows.Form))}
		for k, physical := range p.rows.Form {
			b.Columns[k].Grow(physical, 1)
		}
		p.format.decode(row, b.Columns, 0)
		printed := p.rows.Packed(string(p.rows.Form.Append(nil, &b, rowdata.UpTo(len(b.Columns)), 0)))
		if count > 1 {
			printed = statetext.Object{"row": printed, "count": statetext.CountJSON(count)}
		}
		rows = append(rows, printed)
		entry["value"] = statetext.Object{"rows": rows}
	}
	return entry
}
