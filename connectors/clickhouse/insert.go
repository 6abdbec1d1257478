package clickhouse

import (
	"context"
	"encoding/binary"
	"fmt"
	"net/url"
	"slices"
	"strings"

	"github.com/weirstream/weir/connectors/clickhouse/internal/rowbinary"
)

// anyPartitions is the setting that is 0 for an INSERT into any number of partitions. By default the server refuses more than 100, with
// the code of an error that passes.
const anyPartitions = "max_partitions_per_insert_block"

// insert encodes rows for some columns of a table. After those it writes the version and the mark of deletes, where it has them.
type insert struct {
	statement string
	settings  url.Values
	header    []byte // it precedes the rows

	names            []string
	types            []*rowbinary.Type
	inKey            []bool
	version, deleted *rowbinary.Type // they may be nil
}

// newInsert prepares an INSERT of columns. With a key it adds those of version and deleted that are not among them.
func newInsert(t *table, info serverInfo, columns, key []string) (*insert, error) {
	in := &insert{names: slices.Clone(columns), settings: url.Values{"insert_distributed_sync": {"1"}}}
	for _, own := range []string{t.version, t.deleted} {
		if len(key) > 0 && own != "" && !slices.Contains(columns, own) {
			in.names = append(in.names, own)
		}
	}
	in.header = binary.AppendUvarint(nil, uint64(len(in.names)))
	var declared []byte
	for i, name := range in.names {
		at := t.index(name)
		if at < 0 {
			return nil, fmt.Errorf("it has no column %s", name)
		}
		parsed, err := rowbinary.Parse(t.columns[at].Type, info.zone)
		switch {
		case err != nil:
			return nil, fmt.Errorf("column %s: %w", name, err)
		case i < len(columns):
			in.types, in.inKey = append(in.types, parsed), append(in.inKey, slices.Contains(key, name))
		case name == t.deleted:
			in.deleted = parsed
		case t.columns[at].Type != "UInt64" && t.columns[at].Type != "Int64":
			return nil, fmt.Errorf("its version column %s is %s; make it UInt64, or write it as a column", name, t.columns[at].Type)
		default:
			in.version = parsed
		}
		in.header, declared = rowbinary.AppendString(in.header, name), rowbinary.AppendString(declared, t.columns[at].Type)
	}
	in.statement = fmt.Sprintf("INSERT INTO %s (%s) FORMAT RowBinary", quoted(t.name), identifiers(in.names))
	if info.release < withTokens { // a replicated table would take two equal blocks for a retry
		in.header, in.settings["insert_deduplicate"] = nil, []string{"0"}
		return in, nil
	}
	// With the header the server refuses the rows if a type has changed since.
	in.statement, in.header = in.statement+"WithNamesAndTypes", append(in.header, declared...)
	for name, value := range map[string]string{"insert_deduplicate": "1", "async_insert": "0", "input_format_skip_unknown_fields": "0"} {
		in.settings.Set(name, value)
	}
	if slices.ContainsFunc(t.columns, func(c column) bool { return c.Parts == 1 }) {
		in.settings.Set(anyPartitions, "0")
	}
	if info.release >= withJSON && strings.Contains(string(declared), "JSON") {
		in.settings.Set("input_format_binary_read_json_as_string", "1")
	}
	return in, nil
}

// appendRow appends a row. A delete needs only its key.
func (in *insert) appendRow(buf []byte, values []any, deletes bool, version uint64) (_ []byte, err error) {
	if len(values) != len(in.types) {
		return nil, fmt.Errorf("a row has %d values for %d columns", len(values), len(in.types))
	}
	for i, t := range in.types {
		next, err := t.Append(buf, values[i])
		switch {
		case err == nil:
			buf = next
		case deletes && !in.inKey[i]:
			buf = t.AppendZero(buf)
		default:
			return nil, fmt.Errorf("column %s: %w", in.names[i], err)
		}
	}
	if in.version != nil {
		buf = binary.LittleEndian.AppendUint64(buf, version)
	}
	if in.deleted != nil {
		return in.deleted.Append(buf, deletes)
	}
	return buf, nil
}

// block is an INSERT with its rows. It can be repeated as it is (I1).
type block struct {
	Statement string     `json:"Statement"`
	Settings  url.Values `json:"Settings"`
	// Marks is a markStatement that follows the rows, or empty. Only a block that has one may lack rows.
	Marks string `json:"Marks,omitempty"`
	data  []byte
}

// block returns an INSERT of data, which begins with the header.
func (in *insert) block(token string, data []byte) block {
	b := block{Statement: in.statement, Settings: url.Values{}, data: data}
	for name, value := range in.settings {
		b.Settings[name] = value
	}
	if in.header != nil {
		b.Settings.Set("insert_deduplication_token", token)
	}
	return b
}

func (c *client) insert(ctx context.Context, b block) error {
	if b.Marks == "" || len(b.data) > 0 {
		if err := c.exec(ctx, request{text: b.Statement, settings: b.Settings, data: b.data}); err != nil || b.Marks == "" {
			return err
		}
	}
	return c.mark(ctx, b.Marks)
}
