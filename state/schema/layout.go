package schema

import (
	"encoding/binary"
	"fmt"
	"regexp"

	"github.com/weirstream/weir/codec"
)

// Layout says how the entries of a state stand in its sections: a header, perhaps their number, and the entries.
type Layout struct {
	form    string // the format without its types
	header  int    // bytes
	counted bool   // the number of entries follows the header
	sized   bool   // each entry stands behind its length
	slice   bool   // the header ends with the start of a slice of time
	entry   *Type  // nil if only the program can read entries
	stamped *Type  // entry, in sections whose header says that values have a time to live
}

const (
	// countSize is the size in bytes of the number of entries, and of the length of an entry.
	countSize = 4
	// HeadSize is how many bytes of a section Count needs at most.
	HeadSize = sliceHeader + countSize

	sliceHeader = 16
	paneHeader  = 8
	stampedFlag = 1
)

// userState matches the formats of the keyed state of process functions.
var userState = regexp.MustCompile(`:(value|reducing|aggregating|list|map)1\(`)

// ParseLayout parses the format of a section. The layout of an unknown format is not Readable.
func ParseLayout(format string) *Layout {
	p := &parser{rest: format}
	l := p.layout()
	if !p.done() {
		l.entry, l.stamped = nil, nil
	}
	return l
}

func (p *parser) layout() *Layout {
	switch {
	case p.take("entries1("):
		return &Layout{form: "entries", counted: true, entry: p.pair()}
	case p.take("broadcast1("):
		return &Layout{form: "broadcast state", counted: true, entry: p.pair()}
	case p.take("elements1("):
		return &Layout{form: "operator state", counted: true, entry: structOf(field{"value", p.codecBefore(")"), plain})}
	case p.take("slices1("):
		grid := p.until(",entries1(")
		l := &Layout{form: "windows of size, slide and offset " + grid + " ms", header: sliceHeader, counted: true, slice: true, entry: p.pair()}
		p.expect(")")
		return l
	case p.take("panes1("):
		return &Layout{form: "panes", header: paneHeader, entry: structOf(
			field{"key", p.codecBefore(","), keyRole}, field{"window", windowType, plain}, field{"flags", byteType, paneFlags},
			field{"firings", uvarintType, plain}, field{"trigger", windowType, hidden}, field{"value", p.codecBefore(")"), paneValue})}
	case p.take("timers1("):
		l := &Layout{form: "timers", entry: structOf(field{"time", varintType, plain}, field{"key", p.codec(), keyRole})}
		if p.take(",") {
			l.form, l.entry.fields = "timers of windows", append(l.entry.fields, field{"window", p.codec(), plain})
		}
		p.expect(")")
		return l
	case p.take("records1("):
		return &Layout{form: "records", entry: structOf(field{"time", varintType, plain}, field{"record", p.codecBefore(")"), plain})}
	case userState.MatchString(p.rest):
		return p.userState()
	}
	return &Layout{form: "calls under way", sized: true, entry: structOf(field{"time", int64Type, plain}, field{"record", p.codec(), plain})}
}

func (p *parser) pair() *Type { return pairOf(p.codecBefore(","), p.codecBefore(")")) }

// userState reads the format of a value, a list or a map of each key.
func (p *parser) userState() *Layout {
	key, form := p.codecBefore(":"), p.until("1(")
	var value *Type
	if form == "map" {
		value = p.pair()
	} else {
		value = p.codecBefore(")")
	}
	entry := func(value *Type) *Type {
		if form == "list" || form == "map" {
			value = &Type{kind: listKind, elem: value}
		}
		return pairOf(key, value)
	}
	stamped := structOf(field{"updated", int64Type, stampRole}, field{"value", value, plain})
	return &Layout{form: form + " state", header: 1, counted: true, entry: entry(value), stamped: entry(stamped)}
}

// Readable reports whether Each can find the entries.
func (l *Layout) Readable() bool { return l.entry != nil }

// Count reads the number of entries from the first HeadSize bytes of a section. It returns false if the number is not there.
func (l *Layout) Count(head []byte) (n int64, ok bool) {
	if !l.counted || len(head) < l.prefix() {
		return 0, false
	}
	return int64(binary.LittleEndian.Uint32(head[l.header:])), true
}

// prefix is the number of bytes in front of the first entry.
func (l *Layout) prefix() int {
	if l.counted {
		return l.header + countSize
	}
	return l.header
}

// Entry is one entry of a section. It refers to the section's bytes.
type Entry struct {
	typ   *Type
	bytes []byte
	start []byte // of its slice of time; nil for none
}

// Each calls visit with the entries of a section. Its own errors wrap codec.ErrDamaged or ErrOpaque.
func (l *Layout) Each(section []byte, visit func(Entry) error) error {
	if !l.Readable() {
		return ErrOpaque
	}
	if len(section) < l.prefix() {
		return errCutOff
	}
	e := Entry{typ: l.entry}
	if l.stamped != nil && section[0]&stampedFlag != 0 {
		e.typ = l.stamped
	}
	if l.slice {
		e.start = section[sliceHeader-8 : sliceHeader]
	}
	n, counted := l.Count(section)
	rest := section[l.prefix():]
	for i := int64(0); i < n || !counted && len(rest) > 0; i++ {
		if l.sized {
			rest = rest[min(countSize, len(rest)):] // the type says where the entry ends
		}
		var err error
		if e.bytes, rest, err = e.typ.cut(rest); err != nil {
			return fmt.Errorf("entry %d: %w", i, err)
		}
		if len(e.bytes) == 0 && n > maxEmpty {
			return fmt.Errorf("%w: %d entries without any bytes", codec.ErrDamaged, n)
		}
		if err := visit(e); err != nil {
			return err
		}
	}
	if len(rest) > 0 {
		return fmt.Errorf("%w: %d extra bytes after the last entry", codec.ErrDamaged, len(rest))
	}
	return nil
}

// field finds a field of the entry. The type is nil if the entry has none of that name.
func (e Entry) field(name string) (t *Type, value []byte) {
	_, _ = e.typ.eachField(e.bytes, func(i int, v []byte) error { // Each has checked the bytes
		if f := e.typ.fields[i]; f.name == name {
			t, value = f.typ, v
		}
		return nil
	})
	return t, value
}

// Time is the start of the entry's window or slice, or the time of its timer or record, in milliseconds since 1970. It is 0 for other entries.
func (e Entry) Time() int64 {
	if e.start != nil {
		return int64(binary.LittleEndian.Uint64(e.start))
	}
	t, value := e.field("time")
	if t == int64Type {
		return int64(t.word(value))
	}
	if t == nil {
		_, value = e.field("window")
	}
	ms, _ := binary.Varint(value)
	return ms
}
