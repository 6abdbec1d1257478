package join

import (
	"github.com/weirstream/weir/sql/exec/internal/overflow"
	"github.com/weirstream/weir/sql/exec/internal/rowstore"
	"github.com/weirstream/weir/sql/exec/internal/statetext"
	"github.com/weirstream/weir/sql/exec/opspec"
	"github.com/weirstream/weir/sql/exec/rowdata"
)

// This file prints the stored state of joins as JSON, for users who inspect a checkpoint or savepoint. The name of a
// state's codec says how to decode it. Its parts are separated by colons, and "..." stands for the column types:
//
//	join2:LEFT:...             the rows of a key     {"left": [{"id": 1}], "right": []}
//	overflow1:join2:LEFT:...   a page of one side    {"right": [{"id": 1}]}
//	joinpages1:join2:LEFT:...  the same, up to 0.5   {"right": [{"id": 1}]}
//	joinindex1:page            an index of pages     {"page": 3}
//	temporal1:...              a temporal join       {"waiting": [], "versions": [{"row": {"id": 1}, "deleted": false}]}
//
// Pages hold the older rows of a large key.

// IsPageFormat reports whether name, the first part of a codec's name, is that of pages or of their index. A key of
// such state is a join key followed by a suffix, which opstate.SplitPageKey separates.
func IsPageFormat(name string) bool { return name == pagesFormat || name == pageIndexFormat }

// describedJoin returns a join of the named kind with the row layouts that p describes. It serves only for decoding.
func describedJoin(p *statetext.Printer, kind string) *symmetricJoin {
	j := &symmetricJoin{spec: opspec.JoinSpec{Left: opspec.Side{Types: p.Rows[0].Types}, Right: opspec.Side{Types: p.Rows[1].Types}}}
	// Find the JoinKind with this name, by trying each in turn. The kind decides which sides store match counts.
	for j.spec.Kind.String() != kind {
		j.spec.Kind++
	}
	j.layOutSides()
	return j
}

// ValuePrinter returns the printer for a state format of this package, or nil. format is the codec's name, split at its
// colons. p.Rows describes the columns of each input.
func ValuePrinter(p *statetext.Printer, format []string) statetext.ValuePrinter {
	left, right := p.Rows[0], p.Rows[1]
	switch format[0] {
	case "join2":
		j := describedJoin(p, format[1])
		return statetext.Show(j.codec(), func(v *joinState) statetext.Object {
			return statetext.Object{
				"left":  left.Stored(j.side[0].layout, v.sides[0].List),
				"right": right.Stored(j.side[1].layout, v.sides[1].List),
			}
		})
	case overflow.Format:
		if format[1] == "join2" {
			j := describedJoin(p, format[2])
			return func(d *rowdata.Decoder) statetext.Object { return printTreePage(p, j, d) }
		} else if format[1] == temporalPages {
			return func(d *rowdata.Decoder) statetext.Object { return printTemporalPage(p, d) }
		}
	case pagesFormat:
		j := describedJoin(p, format[2])
		return func(d *rowdata.Decoder) statetext.Object {
			side := int(p.Suffix & 1) // the current entry's key ends in a suffix, whose lowest bit is the side
			return printPage(p, j, side, d)
		}
	case pageIndexFormat:
		return statetext.Show(pageIndexCodec, func(n *int64) statetext.Object { return statetext.Object{"page": statetext.CountJSON(*n)} })
	case "temporal1":
		return statetext.Show((&temporalJoin{}).codec(), func(v *temporalState) statetext.Object {
			return printTemporal(p, v.waiting.All(), v.versions)
		})
	}
	return nil
}

func printTemporal(p *statetext.Printer, waiting, versions []version) statetext.Object {
	return statetext.Object{
		"waiting": statetext.ListOf(waiting, func(x version) any { return p.Rows[0].Packed(x.row) }),
		"versions": statetext.ListOf(versions, func(x version) any {
			return statetext.Object{"row": p.Rows[1].Packed(x.row), "deleted": x.deleted}
		}),
	}
}

// printTemporalPage prints a page of a temporal join like a key.
func printTemporalPage(p *statetext.Printer, d *rowdata.Decoder) statetext.Object {
	var waiting, versions []version
	for _, e := range overflow.ReadLeaf(d) {
		if r, isProbe := readTemporalEntry(e); isProbe {
			waiting = append(waiting, r)
		} else {
			versions = append(versions, r)
		}
	}
	return printTemporal(p, waiting, versions)
}

// printTreePage prints the rows in a page of a log. The pages of indexes have none.
func printTreePage(p *statetext.Printer, j *symmetricJoin, d *rowdata.Decoder) statetext.Object {
	var rows rowstore.List
	tree, entries := overflow.TreeNumber(p.Suffix), overflow.ReadLeaf(d)
	s := tree / treesPerSide
	if tree%treesPerSide == 0 {
		d.Damaged = j.side[s].readRows(&rows, entries) || d.Damaged
	}
	return statetext.Object{[]string{"left", "right"}[s]: p.Rows[s].Stored(j.side[s].layout, rows)}
}

// printPage prints a page of side s.
func printPage(p *statetext.Printer, j *symmetricJoin, s int, d *rowdata.Decoder) statetext.Object {
	var v page
	pageCodec("").Decode(d, &v) // the argument only completes the codec's name, which decoding does not use
	var rows rowstore.List
	if v.rows != "" { // the head of a list of pages has no rows
		in := rowdata.Decoder{Buf: []byte(v.rows)}
		rows = j.side[s].layout.Read(&in)
		d.Damaged = d.Damaged || in.Damaged
	}
	sideName := []string{"left", "right"}[s]
	return statetext.Object{sideName: p.Rows[s].Stored(j.side[s].layout, rows)}
}
