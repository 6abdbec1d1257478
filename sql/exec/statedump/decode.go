package statedump

import (
	"encoding/binary"
	"encoding/json"
	"fmt"
	"strings"

	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/sql/aggregate"
	"github.com/weirstream/weir/sql/exec"
	"github.com/weirstream/weir/sql/exec/aggregation"
	"github.com/weirstream/weir/sql/exec/changelog"
	"github.com/weirstream/weir/sql/exec/clockfilter"
	"github.com/weirstream/weir/sql/exec/internal/accum"
	"github.com/weirstream/weir/sql/exec/internal/opstate"
	"github.com/weirstream/weir/sql/exec/internal/overflow"
	"github.com/weirstream/weir/sql/exec/internal/statetext"
	"github.com/weirstream/weir/sql/exec/join"
	"github.com/weirstream/weir/sql/exec/match"
	"github.com/weirstream/weir/sql/exec/matview"
	"github.com/weirstream/weir/sql/exec/multijoin"
	"github.com/weirstream/weir/sql/exec/opspec"
	"github.com/weirstream/weir/sql/exec/over"
	"github.com/weirstream/weir/sql/exec/rank"
	"github.com/weirstream/weir/sql/exec/rowdata"
	"github.com/weirstream/weir/sql/exec/window"
	"github.com/weirstream/weir/sql/jsontext"
	"github.com/weirstream/weir/sql/types"
	"github.com/weirstream/weir/state"
)

// Decode prints one section of keyed state. It is an inspect.Decoder.
//
// description is the exec.Description in JSON that the snapshot has for the operator, and format is the name of the
// section's encoding. Decode calls visit for each entry, with the hash of its key and a line {"key":{…},"value":{…}} in
// which rows are objects of their columns. key, unless it is nil, selects entries by the value of the key's first
// column, or by the whole key as JSON.
func Decode(description []byte, format string, key *string, section []byte, visit func(hash uint64, line []byte) error) (err error) {
	defer func() {
		if r := recover(); r != nil { // packed rows are read without checks
			err = fmt.Errorf("%w: %v", state.ErrDamaged, r)
		}
	}()
	var described exec.Description
	if err := json.Unmarshal(description, &described); err != nil {
		return err
	}
	// A format such as "entries1(w1:string,group2:row1:i)" names the key's codec and, after the first comma, the value's.
	// The first part of the value's codec, here group2, identifies the operator. The closing parenthesis stays on the
	// last part.
	_, name, _ := strings.Cut(format, ",")
	if matview.IsPagesFormat(name) { // they only repeat the rows
		return nil
	}
	parts := strings.Split(name, ":")
	if multijoin.IsFormat(parts[0]) { // its keys are not packed rows
		return multijoin.Print(described.Rows, parts, key, section, func(hash uint64, entry statetext.Object) error {
			return visit(hash, jsontext.Append(nil, entry))
		})
	}
	p, err := newStatePrinter(described)
	if err != nil {
		return err
	}
	value := valuePrinterOf(p, parts)
	if value == nil {
		return fmt.Errorf("the format %s is not known to this version", format)
	}
	// A section is the number of entries in four bytes, and then each length-prefixed key with its value.
	d := rowdata.Decoder{Buf: section[4:]}
	for range binary.LittleEndian.Uint32(section) {
		size, w := binary.Uvarint(d.Buf)
		packed := string(d.Buf[w:][:size])
		d.Buf = d.Buf[w+len(packed):]
		hash := flow.HashString(packed)
		// An operator may spread a key over several entries, called pages. The key of such an entry is the operator's key
		// and a suffix, which the printer of the value needs.
		if join.IsPageFormat(parts[0]) || parts[0] == overflow.Format {
			hash = opstate.PageHash(&packed)
			packed, p.Suffix = opstate.SplitPageKey(packed)
		}
		entry := statetext.Object{"key": p.Key.Packed(packed), "value": value(&d)}
		if d.Damaged {
			return state.ErrDamaged
		}
		if key != nil && !p.Key.Matches(packed, *key) {
			continue
		}
		if err := visit(hash, jsontext.Append(nil, entry)); err != nil {
			return err
		}
	}
	return nil
}

// newStatePrinter builds a Printer for an operator of one or two inputs.
func newStatePrinter(d exec.Description) (p *statetext.Printer, err error) {
	p = &statetext.Printer{}
	p.Key, err = statetext.NewRowPrinter(d.Key)
	for i := 0; i < len(d.Rows) && err == nil; i++ {
		p.Rows[i], err = statetext.NewRowPrinter(d.Rows[i])
	}
	specs := make([]opspec.Aggregate, len(d.Aggregates))
	for i := 0; i < len(specs) && err == nil; i++ {
		specs[i], err = bindAggregate(d.Aggregates[i])
	}
	p.Aggs = accum.New(specs)
	p.Aggs.Written = rowdata.UpTo(len(specs)) // the stored accumulators are exactly those of specs, in that order
	return p, err
}

// valuePrinterOf asks each package of operators for the printer of a format. It returns nil for an unknown one.
func valuePrinterOf(p *statetext.Printer, format []string) statetext.ValuePrinter {
	for _, find := range []func(*statetext.Printer, []string) statetext.ValuePrinter{
		aggregation.ValuePrinter, changelog.ValuePrinter, clockfilter.ValuePrinter, join.ValuePrinter, match.ValuePrinter,
		over.ValuePrinter, window.ValuePrinter, rank.ValuePrinter,
	} {
		if printer := find(p, format); printer != nil {
			return printer
		}
	}
	return nil
}

// bindAggregate returns an Aggregate that can decode the accumulator of a call.
func bindAggregate(a exec.NamedAggregate) (spec opspec.Aggregate, err error) {
	// The functions of OVER have accumulators of their own. These are decoded only to skip them, so the arguments of their
	// constructors do not matter.
	switch a.Call.Name {
	case "ROW_NUMBER":
		return opspec.Aggregate{New: over.NewRowNumber}, nil
	case "RANK", "DENSE_RANK":
		return opspec.Aggregate{New: over.NewRanking(nil, false)}, nil
	case "LAG", "LEAD":
		return opspec.Aggregate{New: over.NewLag(types.Type{}, 0)}, nil
	}
	if a.Call.Args, err = statetext.TypesOfNamed(a.Args); err == nil {
		spec.Func, err = aggregate.Bind(a.Call)
	}
	if err != nil {
		return spec, fmt.Errorf("%s: %w", a.Text, err)
	}
	spec.Name, spec.Type = a.Text, spec.Func.Result
	return spec, nil
}
