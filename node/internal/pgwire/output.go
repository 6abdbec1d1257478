package pgwire

import (
	"cmp"
	"context"
	"encoding/binary"
	"encoding/hex"
	"math"
	"net/netip"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/jackc/pgx/v5/pgproto3"
	"github.com/jackc/pgx/v5/pgtype"

	"github.com/weirstream/weir/internal/pgtext"
	"github.com/weirstream/weir/node/internal/pgwire/pgcatalog"
	"github.com/weirstream/weir/sql/ast"
	"github.com/weirstream/weir/sql/column"
	"github.com/weirstream/weir/sql/results"
	"github.com/weirstream/weir/sql/types"
)

var errChanges = errorf("0A000", "a result that updates its rows is not supported here: RESET 'execution.runtime-mode', or create a "+
	"materialized table")

// oids are the PostgreSQL types of columns. All others are text.
var oids = map[types.Kind]uint32{
	types.Boolean: pgtype.BoolOID, types.TinyInt: pgtype.Int2OID, types.SmallInt: pgtype.Int2OID, types.Int: pgtype.Int4OID,
	types.BigInt: pgtype.Int8OID, types.Float: pgtype.Float4OID, types.Double: pgtype.Float8OID, types.Decimal: pgtype.NumericOID,
	types.Binary: pgtype.ByteaOID, types.Varbinary: pgtype.ByteaOID, types.Date: pgtype.DateOID, types.Time: pgtype.TimeOID,
	types.Timestamp: pgtype.TimestampOID, types.TimestampLtz: pgtype.TimestamptzOID,
	types.Array: pgtype.JSONOID, types.Map: pgtype.JSONOID, types.Multiset: pgtype.JSONOID, types.Row: pgtype.JSONOID,
}

// spelled are the types whose text PostgreSQL's dialect puts into a string column, by the mark of that column.
var spelled = map[string]uint32{
	pgtext.Numeric: pgtype.NumericOID, pgtext.Interval: pgtype.IntervalOID, ast.UUID: pgtype.UUIDOID,
	"inet": pgtype.InetOID, "cidr": pgtype.CIDROID,
}

// marked are the types of PostgreSQL that columns hold as strings.
var marked = map[string]uint32{
	types.PostgresJSON: pgtype.JSONOID, types.PostgresJSONB: pgtype.JSONBOID, types.PostgresChar: pgtype.BPCharOID,
	types.PostgresInterval: pgtype.IntervalOID,
}

// jsonbVersion precedes the text of a jsonb value in the binary format.
const jsonbVersion = "\x01"

func oidOf(t types.Type) uint32 {
	if mark := t.Mark(); mark != "" {
		return marked[mark]
	}
	if oid, ok := spelled[t.Interval]; ok && t.IsText() {
		return oid
	}
	if t.Kind == types.Varchar && t.Length > 0 && t.Length <= maxVarchar {
		return pgtype.VarcharOID
	}
	return cmp.Or(oids[t.Kind], pgtype.TextOID)
}

// Limits of PostgreSQL's types: the length of a varchar, and the digits of a second.
const maxVarchar, maxPrecision = 10 << 20, 6

// columnsOf describes columns to a client. In PostgreSQL's dialect, an array of scalars is an array, and not JSON.
func columnsOf(fields []types.Field, dialect bool) (columns []pgcatalog.Column) {
	columns = slices.Grow(columns, len(fields))
	for _, f := range fields {
		c := pgcatalog.Column{Name: f.Name, Comment: f.Comment, OID: oidOf(f.Type), Modifier: -1, NotNull: f.Type.NotNull}
		if dialect && f.Type.Kind == types.Char && f.Type.Length > 0 {
			c.OID = pgtype.BPCharOID
		}
		switch c.OID {
		case pgtype.JSONOID:
			if dialect && f.Type.Kind == types.Array && oids[f.Type.Elem.Kind] != pgtype.JSONOID {
				c.OID = pgcatalog.ArrayOf(oidOf(*f.Type.Elem))
			}
		case pgtype.VarcharOID, pgtype.BPCharOID:
			if f.Type.Length <= maxVarchar {
				c.Modifier = pgcatalog.LengthModifier(f.Type.Length)
			}
		case pgtype.NumericOID:
			if f.Type.Interval != pgtext.Numeric {
				c.Modifier = pgcatalog.NumericModifier(f.Type.Precision, f.Type.Scale)
			}
		case pgtype.TimeOID, pgtype.TimestampOID, pgtype.TimestamptzOID:
			c.Modifier = int32(min(f.Type.Precision, maxPrecision))
		}
		columns = append(columns, c)
	}
	return columns
}

func description(columns []pgcatalog.Column, f formats) pgproto3.BackendMessage {
	if columns == nil {
		return &pgproto3.NoData{}
	}
	m := &pgproto3.RowDescription{Fields: make([]pgproto3.FieldDescription, 0, len(columns))}
	for i, c := range columns {
		m.Fields = append(m.Fields, pgproto3.FieldDescription{
			Name: []byte(cString(c.Name)), DataTypeOID: c.OID, DataTypeSize: pgcatalog.TypeSize(c.OID), TypeModifier: c.Modifier, Format: f.of(i),
		})
	}
	return m
}

// output encodes one result: results.Output.
type output struct {
	formats formats
	zone    *time.Location
	dialect bool        // the connection has PostgreSQL's
	codecs  *pgtype.Map // nil until it is needed
	fields  []types.Field
	columns []pgcatalog.Column
	rows    []row

	// The job of a query sends to batches instead of adding to rows. err is set before done is closed.
	ctx           context.Context
	batches       chan []row
	started, done chan struct{}
	err           error
}

func (o *output) Begin(fields []types.Field, changes bool) error {
	if changes {
		return errChanges
	}
	o.fields, o.columns = fields, columnsOf(fields, o.dialect)
	return nil
}

func (o *output) Rows(b *column.Batch) (err error) {
	const maxShared = 64 // bytes; a growing buffer would copy longer strings several times
	selected, width := b.Selected(), len(o.fields)
	rows, cells := make([]row, 0, len(selected)), make([][]byte, len(selected)*width)
	plain := make([]byte, 0, 8*len(cells)) // the text of all integers and short strings, which are most values
	for n, i := range selected {
		r := cells[n*width:][:width:width]
		for k := range o.fields {
			f, c, from := &o.fields[k], &b.Columns[k], len(plain)
			if o.formats.of(k) == pgproto3.TextFormat && !c.Null(int(i)) {
				if f.Type.Kind == types.Varchar && len(c.Texts[i]) <= maxShared {
					plain = append(plain, c.Texts[i]...)
				} else if f.Type.IsWhole() {
					plain = strconv.AppendInt(plain, c.Ints[i], 10)
				}
			}
			if len(plain) > from {
				r[k] = slices.Clip(plain[from:])
				continue
			}
			switch v := c.Value(f.Type, int(i)); {
			case v == nil:
			case o.formats.of(k) == pgproto3.TextFormat:
				r[k] = []byte(o.text(o.columns[k].OID, f.Type, v))
			default:
				if r[k], err = o.binary(o.columns[k].OID, f.Type, v); err != nil {
					return err
				}
			}
		}
		rows = append(rows, r)
	}
	if o.batches == nil {
		o.rows = append(o.rows, rows...)
		return nil
	}
	select {
	case o.batches <- rows:
		return nil
	case <-o.ctx.Done():
		return o.ctx.Err()
	}
}

func (o *output) End(error) error { return nil }

// text is a value as PostgreSQL writes it.
func (o *output) text(oid uint32, t types.Type, v types.Value) string {
	switch oid {
	case pgtype.BoolOID:
		return strconv.FormatBool(v.(bool))[:1]
	case pgtype.ByteaOID:
		return `\x` + hex.EncodeToString([]byte(v.(string)))
	case pgtype.Float4OID, pgtype.Float8OID:
		if o.dialect {
			return pgtext.Float(v.(float64), 8*int(pgcatalog.TypeSize(oid)))
		}
	case pgtype.NumericOID:
		if o.trims(t) {
			return trimmedDecimal(t, v)
		}
	case pgtype.TimeOID:
		if o.dialect {
			return time.Unix(0, v.(int64)).UTC().Format("15:04:05.999999")
		}
		return types.TimeText(v.(int64), t.Precision)
	case pgtype.TimestampOID:
		return pgtext.Timestamp(t.Std(v.(int64)))
	case pgtype.TimestamptzOID:
		return pgtext.Instant(t.Std(v.(int64)).In(o.zone))
	case pgtype.JSONOID:
		if !t.IsText() {
			return string(results.AppendJSON(nil, t, v))
		}
	}
	if t.Kind == types.Array {
		return o.arrayText(*t.Elem, v.([]types.Value))
	}
	return types.Text(t, v, o.zone)
}

// trims reports whether t is a source's numeric without a precision, which the dialect shows without trailing zeros.
func (o *output) trims(t types.Type) bool {
	return o.dialect && t.Kind == types.Decimal && t.Interval == pgtext.Numeric && t.Scale > 0
}

func trimmedDecimal(t types.Type, v types.Value) string {
	return strings.TrimSuffix(strings.TrimRight(v.(types.Int128).Text(t.Scale), "0"), ".")
}

// epochDays is the start of PostgreSQL's time, the year 2000, in days since 1970.
const epochDays = 10957

func (o *output) binary(oid uint32, t types.Type, v types.Value) ([]byte, error) {
	if o.trims(t) {
		t, v = types.Marked(pgtext.Numeric), trimmedDecimal(t, v)
	}
	if t.IsText() && spelled[t.Interval] == oid || t.Mark() == types.PostgresInterval {
		if o.codecs == nil {
			o.codecs = pgtype.NewMap()
		}
		var decoded any = &pgtype.Numeric{}
		switch oid {
		case pgtype.IntervalOID:
			decoded = &pgtype.Interval{}
		case pgtype.UUIDOID:
			decoded = &pgtype.UUID{}
		case pgtype.InetOID, pgtype.CIDROID:
			decoded = &netip.Prefix{}
		}
		if err := o.codecs.Scan(oid, pgtype.TextFormatCode, []byte(v.(string)), decoded); err != nil {
			return nil, err
		}
		return o.codecs.Encode(oid, pgtype.BinaryFormatCode, decoded, nil)
	}
	if t.Kind == types.Array && oid != pgtype.JSONOID {
		return o.arrayBinary(*t.Elem, v.([]types.Value))
	}
	n, _ := v.(int64)
	switch oid {
	case pgtype.Int2OID, pgtype.Int4OID, pgtype.Int8OID:
	case pgtype.BoolOID:
		if v.(bool) {
			n = 1
		}
	case pgtype.Float4OID:
		n = int64(math.Float32bits(float32(v.(float64))))
	case pgtype.Float8OID:
		n = int64(math.Float64bits(v.(float64)))
	case pgtype.DateOID:
		n -= epochDays
	case pgtype.TimeOID:
		n /= int64(time.Microsecond)
	case pgtype.TimestampOID, pgtype.TimestamptzOID:
		n = t.Std(n).UnixMicro() - (epochDays * 24 * time.Hour).Microseconds()
	case pgtype.NumericOID:
		d := pgtype.Numeric{Int: v.(types.Int128).Big(), Exp: int32(-t.Scale), Valid: true}
		return pgtype.NumericCodec{}.PlanEncode(nil, oid, pgtype.BinaryFormatCode, d).Encode(d, nil)
	case pgtype.JSONBOID:
		return []byte(jsonbVersion + v.(string)), nil
	case pgtype.ByteaOID:
		return []byte(v.(string)), nil
	default:
		return []byte(o.text(oid, t, v)), nil
	}
	return binary.BigEndian.AppendUint64(nil, uint64(n))[8-pgcatalog.TypeSize(oid):], nil
}

// cString makes text fit a field of a message, which a zero byte would end.
func cString(text string) string { return strings.ReplaceAll(text, "\x00", `\0`) }
