package iceberg

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"math"
	"slices"
	"strconv"
	"strings"

	"github.com/weirstream/weir/connectors/format/avro"
	"github.com/weirstream/weir/sql/types"
)

// The content of a file. A manifest has either data or deletes of both kinds.
const dataContent, positionDeletes, equalityDeletes = 0, 1, 2

// The status of a manifest's entry.
const existing, added, deleted = 0, 1, 2

// dataFile describes a data or delete file. Committables hold it as JSON.
type dataFile struct {
	Content     int            `json:"content,omitempty"`
	Path        string         `json:"path"`
	Format      string         `json:"format"`
	Partition   [][]byte       `json:"partition,omitempty"` // see encodeValue; nil for null
	Rows        int64          `json:"rows"`
	Size        int64          `json:"size"`
	ColumnSizes map[int]int64  `json:"sizes,omitempty"`
	Values      map[int]int64  `json:"values,omitempty"`
	Nulls       map[int]int64  `json:"nulls,omitempty"`
	NaNs        map[int]int64  `json:"nans,omitempty"`
	Lower       map[int][]byte `json:"lower,omitempty"`
	Upper       map[int][]byte `json:"upper,omitempty"`
	Offsets     []int64        `json:"offsets,omitempty"`
	EqualityIDs []int64        `json:"equality,omitempty"`
	// Spec is the partition spec of a file in a committable, if that may differ from the committable's.
	Spec *int `json:"spec,omitempty"`

	// No committable has these. They are kept when manifests are merged.
	key, sortOrder, referenced any
	blob                       *blob  // of a deletion vector
	firstRow                   *int64 // the row id of a data file's first row
}

// values returns the partition values of the file.
func (f *dataFile) values(spec []transform) []types.Value {
	values := make([]types.Value, len(spec))
	for i := range spec {
		if values[i] = decodeValue(spec[i].to, f.Partition[i]); !spec[i].known && f.Partition[i] != nil {
			values[i] = string(f.Partition[i])
		}
	}
	return values
}

// entry is a file in a manifest.
type entry struct {
	status                           int
	snapshot, sequence, fileSequence int64
	dataFile
}

// manifest is an entry of a manifest list.
type manifest struct {
	path                            string
	length                          int64
	spec, content                   int
	sequence, minSequence, snapshot int64
	files, rows                     [3]int64 // by status; -1 if a list of version 1 does not say
	partitions                      []any    // a summary for each partition field, as in the file
	key                             any
	firstRow                        *int64 // the first row id that its files inherit; nil until a list of version 3 has it
}

// hasLiveFiles reports whether the manifest may have files that are not deleted.
func (m *manifest) hasLiveFiles() bool { return m.files[existing] != 0 || m.files[added] != 0 }

type record = map[string]any

// number returns an int or a long of Avro, and fallback for anything else.
func number(v any, fallback int64) int64 {
	switch x := v.(type) {
	case int32:
		return int64(x)
	case int64:
		return x
	}
	return fallback
}

// optionalNumber returns an int or a long of Avro that is not negative, or nil.
func optionalNumber(v any) *int64 {
	if n := number(v, -1); n >= 0 {
		return &n
	}
	return nil
}

func as[T any](v any) T {
	x, _ := v.(T)
	return x
}

// readAvro calls visit for each record of a file. start gets the file's schema first.
func readAvro(t *table, path string, start func(schema []byte) error, visit func(record) error) error {
	data, err := t.files.read(path)
	if err != nil {
		return err
	}
	c, header, err := avro.OpenPlain(bytes.NewReader(data), int64(len(data)))
	if err != nil {
		return permanentf("%s: %w", path, err)
	}
	defer func() { _ = c.Close() }() // it reads from memory
	if err := start(header["avro.schema"]); err != nil {
		return permanentf("%s: %w", path, err)
	}
	for {
		var r record
		if err := c.Next(&r); errors.Is(err, io.EOF) {
			return nil
		} else if err != nil {
			return permanentf("%s: %w", path, err)
		}
		if err := visit(r); err != nil {
			return err
		}
	}
}

var statusNames = [3]string{existing: "existing", added: "added", deleted: "deleted"}

// manifests reads a manifest list.
func (t *table) manifests(list string) (all []manifest, err error) {
	if list == "" {
		return nil, permanentf("snapshots without a manifest list, as written before Iceberg 0.7, are not supported")
	}
	err = readAvro(t, list, func([]byte) error { return nil }, func(r record) error {
		m := manifest{
			path: as[string](r["manifest_path"]), length: number(r["manifest_length"], 0), spec: int(number(r["partition_spec_id"], 0)),
			content: int(number(r["content"], dataContent)), sequence: number(r["sequence_number"], 0),
			minSequence: number(r["min_sequence_number"], 0), snapshot: number(r["added_snapshot_id"], -1),
			partitions: as[[]any](r["partitions"]), key: r["key_metadata"], firstRow: optionalNumber(r["first_row_id"]),
		}
		if m.path == "" {
			return permanentf("%s is not a manifest list", list)
		}
		for status, name := range statusNames {
			m.files[status] = number(r[name+"_files_count"], number(r[name+"_data_files_count"], -1))
			m.rows[status] = number(r[name+"_rows_count"], -1)
		}
		all = append(all, m)
		return nil
	})
	return all, err
}

// avroField is a field of an Avro schema.
type avroField struct {
	Name string
	ID   int `json:"field-id"`
	Type json.RawMessage
}

// fieldsAt returns the fields of the record that a path of names leads to.
func fieldsAt(schema []byte, path ...string) []avroField {
	var r struct{ Fields []avroField }
	if json.Unmarshal(schema, &r) != nil || len(path) == 0 {
		return r.Fields
	}
	if i := slices.IndexFunc(r.Fields, func(f avroField) bool { return f.Name == path[0] }); i >= 0 {
		return fieldsAt(r.Fields[i].Type, path[1:]...)
	}
	return nil
}

// entries calls visit for the entries of a manifest that are not deleted.
func (t *table) entries(m *manifest, visit func(e *entry, spec []transform) error) error {
	if m.key != nil {
		return permanentf("encrypted tables are not supported")
	}
	spec, err := t.transforms(m.spec)
	if err != nil {
		return err
	}
	names, seen, inherited := make([]string, len(spec)), int64(0), int64(0)
	err = readAvro(t, m.path, func(schema []byte) error {
		fields := fieldsAt(schema, "data_file", "partition")
		for i := range spec {
			at := slices.IndexFunc(fields, func(f avroField) bool { return f.ID == spec[i].ID })
			if at < 0 && len(fields) == len(spec) {
				at = i
			}
			if at < 0 {
				return fmt.Errorf("the manifest lacks the partition field %s", spec[i].Name)
			}
			names[i] = fields[at].Name
		}
		return nil
	}, func(r record) error {
		e := entryOf(r, m, names)
		if seen++; e.Path == "" {
			return permanentf("%s is not a manifest", m.path)
		}
		if e.status == deleted {
			return nil
		}
		if e.firstRow == nil && m.firstRow != nil {
			e.firstRow = new(*m.firstRow + inherited)
			inherited += e.Rows
		}
		return visit(e, spec)
	})
	if listed := m.files[existing] + m.files[added]; err == nil && seen < listed {
		return permanentf("%s is cut short: it has %d of %d entries", m.path, seen, listed)
	}
	return err
}

func entryOf(r record, m *manifest, partition []string) *entry {
	f := as[record](r["data_file"])
	count := func(v any) int64 { return number(v, 0) }
	e := &entry{
		status: int(number(r["status"], added)), snapshot: number(r["snapshot_id"], m.snapshot),
		sequence: number(r["sequence_number"], m.sequence), fileSequence: number(r["file_sequence_number"], m.sequence),
		dataFile: dataFile{
			Content: int(count(f["content"])), Path: as[string](f["file_path"]), Format: strings.ToUpper(as[string](f["file_format"])),
			Rows: count(f["record_count"]), Size: count(f["file_size_in_bytes"]), ColumnSizes: mapOf(f["column_sizes"], count),
			Values: mapOf(f["value_counts"], count), Nulls: mapOf(f["null_value_counts"], count), NaNs: mapOf(f["nan_value_counts"], count),
			Lower: mapOf(f["lower_bounds"], as[[]byte]), Upper: mapOf(f["upper_bounds"], as[[]byte]),
			key: f["key_metadata"], sortOrder: f["sort_order_id"], referenced: f["referenced_data_file"],
			firstRow: optionalNumber(f["first_row_id"]),
		},
	}
	if offset := number(f["content_offset"], -1); offset >= 0 {
		e.blob = &blob{offset, count(f["content_size_in_bytes"])}
	}
	for _, v := range as[[]any](f["split_offsets"]) {
		e.Offsets = append(e.Offsets, count(v))
	}
	for _, v := range as[[]any](f["equality_ids"]) {
		e.EqualityIDs = append(e.EqualityIDs, count(v))
	}
	for _, name := range partition {
		e.Partition = append(e.Partition, fromAvro(as[record](f["partition"])[name]))
	}
	return e
}

// fromAvro converts a partition value to the form of encodeValue.
func fromAvro(v any) []byte {
	switch x := v.(type) {
	case nil:
		return nil
	case int32:
		return encodeValue(types.Of(types.Int), int64(x))
	case float32:
		return encodeValue(types.Of(types.Float), float64(x))
	case []byte:
		return append([]byte{}, x...)
	case bool, int64, float64, string:
		return encodeValue(types.Type{}, v)
	}
	return fmt.Append(nil, v)
}

func mapOf[V any](pairs any, value func(any) V) map[int]V {
	list := as[[]any](pairs)
	if list == nil {
		return nil
	}
	m := make(map[int]V, len(list))
	for _, p := range list {
		m[int(number(as[record](p)["key"], 0))] = value(as[record](p)["value"])
	}
	return m
}

func pairsOf[V any](m map[int]V) any {
	if len(m) == 0 {
		return nil
	}
	pairs := make([]any, 0, len(m))
	for _, id := range slices.Sorted(maps.Keys(m)) {
		pairs = append(pairs, record{"key": id, "value": m[id]})
	}
	return pairs
}

func listOf(numbers []int64) any {
	if len(numbers) == 0 {
		return nil
	}
	list := make([]any, len(numbers))
	for i, n := range numbers {
		list[i] = n
	}
	return list
}

// These functions build the Avro schemas of the specification.

func required(id int, name string, t any) record {
	return record{"name": name, "field-id": id, "type": t}
}

func optional(id int, name string, t any) record {
	return record{"name": name, "field-id": id, "type": []any{"null", t}, "default": nil}
}

func recordType(name string, fields ...record) record {
	return record{"type": "record", "name": name, "fields": append([]record{}, fields...)}
}

func listType(id int, items any) record {
	return record{"type": "array", "element-id": id, "items": items}
}

func mapType(key, value int, of string) record {
	items := recordType(fmt.Sprintf("k%d_v%d", key, value), required(key, "key", "int"), required(value, "value", of))
	return record{"type": "array", "logicalType": "map", "items": items}
}

// decimalSize is the number of bytes of a decimal in Avro.
func decimalSize(precision int) int { return types.Pow10(precision).Big().BitLen()/8 + 1 }

// avroType is the type of a partition field in manifests.
func (t *transform) avroType() any {
	fixed := record{"type": "fixed", "name": fmt.Sprint("fixed_", t.ID), "size": t.to.Length}
	switch t.to.Kind {
	case types.Date:
		return record{"type": "int", "logicalType": "date"}
	case types.Time:
		return record{"type": "long", "logicalType": "time-micros"}
	case types.Timestamp, types.TimestampLtz:
		unit := "timestamp-micros"
		if t.to.Nanos() {
			unit = "timestamp-nanos"
		}
		return record{"type": "long", "logicalType": unit, "adjust-to-utc": t.to.Kind == types.TimestampLtz}
	case types.Decimal:
		maps.Copy(fixed, record{"size": decimalSize(t.to.Precision), "logicalType": "decimal", "precision": t.to.Precision, "scale": t.to.Scale})
		return fixed
	case types.Binary:
		if t.uuid {
			fixed["logicalType"] = uuidKind
		}
		return fixed
	case types.Varbinary:
		return "bytes"
	}
	return kindOf(t.to)
}

func (t *transform) toAvro(v types.Value) any {
	switch x := v.(type) {
	case int64:
		if t.to.Kind == types.Time {
			return x / micro
		}
	case float64:
		if t.to.Kind == types.Float {
			return float32(x)
		}
	case types.Int128:
		return decimalBytes(x)[16-decimalSize(t.to.Precision):]
	case string:
		if t.to.IsBytes() {
			return []byte(x)
		}
	}
	return v
}

// avroName escapes what Avro does not allow in a name, as Iceberg's Java library does.
func avroName(name string) string {
	var b strings.Builder
	for i, c := range name {
		switch digit := c >= '0' && c <= '9'; {
		case digit && i == 0:
			b.WriteString("_" + string(c))
		case digit || c == '_' || c >= 'a' && c <= 'z' || c >= 'A' && c <= 'Z':
			b.WriteRune(c)
		default:
			fmt.Fprintf(&b, "_x%X", c)
		}
	}
	return b.String()
}

func entryType(version int, spec []transform) record {
	var partition []record
	for i := range spec {
		partition = append(partition, optional(spec[i].ID, avroName(spec[i].Name), spec[i].avroType()))
	}
	file := []record{
		required(100, "file_path", "string"), required(101, "file_format", "string"),
		required(102, "partition", recordType("r102", partition...)),
		required(103, "record_count", "long"), required(104, "file_size_in_bytes", "long"),
	}
	rest := []record{
		optional(108, "column_sizes", mapType(117, 118, "long")), optional(109, "value_counts", mapType(119, 120, "long")),
		optional(110, "null_value_counts", mapType(121, 122, "long")), optional(137, "nan_value_counts", mapType(138, 139, "long")),
		optional(125, "lower_bounds", mapType(126, 127, "bytes")), optional(128, "upper_bounds", mapType(129, 130, "bytes")),
		optional(131, "key_metadata", "bytes"), optional(132, "split_offsets", listType(133, "long")), optional(140, "sort_order_id", "int"),
	}
	if version == 1 {
		file = slices.Concat(file, []record{required(105, "block_size_in_bytes", "long")}, rest)
		return recordType("manifest_entry", required(0, "status", "int"), required(1, "snapshot_id", "long"),
			required(2, "data_file", recordType("r2", file...)))
	}
	file = slices.Concat([]record{required(134, "content", "int")}, file, rest,
		[]record{optional(135, "equality_ids", listType(136, "int")), optional(143, "referenced_data_file", "string")})
	if version >= vectorsVersion {
		file = append(file, optional(142, "first_row_id", "long"), optional(144, "content_offset", "long"),
			optional(145, "content_size_in_bytes", "long"))
	}
	return recordType("manifest_entry", required(0, "status", "int"), optional(1, "snapshot_id", "long"),
		optional(3, "sequence_number", "long"), optional(4, "file_sequence_number", "long"), required(2, "data_file", recordType("r2", file...)))
}

func listEntryType(version int) record {
	count := required
	if version == 1 {
		count = optional
	}
	fields := []record{
		required(500, "manifest_path", "string"), required(501, "manifest_length", "long"), required(502, "partition_spec_id", "int"),
	}
	if version > 1 {
		fields = append(fields, required(517, "content", "int"), required(515, "sequence_number", "long"),
			required(516, "min_sequence_number", "long"))
	}
	summary := recordType("r508", required(509, "contains_null", "boolean"), optional(518, "contains_nan", "boolean"),
		optional(510, "lower_bound", "bytes"), optional(511, "upper_bound", "bytes"))
	fields = append(fields, required(503, "added_snapshot_id", "long"),
		count(504, "added_files_count", "int"), count(505, "existing_files_count", "int"), count(506, "deleted_files_count", "int"),
		count(512, "added_rows_count", "long"), count(513, "existing_rows_count", "long"), count(514, "deleted_rows_count", "long"),
		optional(507, "partitions", listType(508, summary)), optional(519, "key_metadata", "bytes"))
	if version >= vectorsVersion {
		fields = append(fields, optional(520, "first_row_id", "long"))
	}
	return recordType("manifest_file", fields...)
}

// mustJSON encodes a value that cannot fail to.
func mustJSON(v any) []byte {
	b, err := json.Marshal(v)
	if err != nil {
		panic(err)
	}
	return b
}

// avroFile collects the records of a file in memory.
type avroFile struct {
	writer *avro.ContainerWriter[record]
	fields []record
	data   []byte
	err    error
}

func newAvroFile(schema record, header map[string]string) *avroFile {
	f := &avroFile{fields: schema["fields"].([]record)}
	if f.writer, f.err = avro.NewPlainWriter("deflate", string(mustJSON(schema)), header); f.err == nil {
		f.data = slices.Clone(f.writer.Header())
	}
	return f
}

// only drops what the format version does not have.
func only(r record, fields []record) record {
	out := make(record, len(fields))
	for _, f := range fields {
		name := f["name"].(string)
		if out[name] = r[name]; name == "data_file" {
			out[name] = only(r[name].(record), f["type"].(record)["fields"].([]record))
		}
	}
	return out
}

func (f *avroFile) add(r record) {
	if r = only(r, f.fields); f.err == nil {
		f.data, f.err = f.writer.Append(f.data, &r)
	}
}

func (f *avroFile) save(t *table, path string) error {
	if f.err == nil {
		f.data, f.err = f.writer.Flush(f.data)
	}
	if f.err != nil {
		return permanentf("%s: %w", path, f.err)
	}
	return t.files.write(path, f.data)
}

// manifestWriter writes one manifest.
type manifestWriter struct {
	manifest
	table        *table
	fields       []transform
	file         *avroFile
	nulls, nans  []bool // by partition field
	lower, upper []types.Value
}

func (t *table) newManifest(specID, content int, snapshot int64) (*manifestWriter, error) {
	spec, err := t.transforms(specID)
	if err != nil {
		return nil, err
	}
	header := map[string]string{
		"schema": string(mustJSON(t.manifestSchema())), "schema-id": strconv.Itoa(t.manifestSchema().ID),
		"partition-spec": string(mustJSON(t.spec(specID).Fields)), "partition-spec-id": strconv.Itoa(specID),
		"format-version": strconv.Itoa(t.Version), "content": []string{"data", "deletes"}[content],
	}
	n := len(spec)
	return &manifestWriter{
		manifest: manifest{
			path: t.metadataPath(newUUID() + "-m0.avro"), spec: specID, content: content, snapshot: snapshot, minSequence: math.MaxInt64,
		},
		table: t, fields: spec, file: newAvroFile(entryType(t.Version, spec), header),
		nulls: make([]bool, n), nans: make([]bool, n), lower: make([]types.Value, n), upper: make([]types.Value, n),
	}, nil
}

// add writes an entry. An added one inherits the sequence numbers that it lacks from the manifest list, so the manifest
// survives a retry.
func (w *manifestWriter) add(e *entry) {
	partition := record{}
	for i, v := range e.values(w.fields) {
		partition[avroName(w.fields[i].Name)] = w.fields[i].toAvro(v)
		if f, _ := v.(float64); v == nil || math.IsNaN(f) {
			w.nulls[i], w.nans[i] = w.nulls[i] || v == nil, w.nans[i] || v != nil
			continue
		}
		w.lower[i], w.upper[i] = widen(w.lower[i], w.upper[i], v)
	}
	const blockSize = int64(64 << 20) // version 1 requires it, and nobody reads it
	file := record{
		"content": e.Content, "file_path": e.Path, "file_format": e.Format, "partition": partition, "record_count": e.Rows,
		"file_size_in_bytes": e.Size, "block_size_in_bytes": blockSize, "column_sizes": pairsOf(e.ColumnSizes), "value_counts": pairsOf(e.Values),
		"null_value_counts": pairsOf(e.Nulls), "nan_value_counts": pairsOf(e.NaNs), "lower_bounds": pairsOf(e.Lower),
		"upper_bounds": pairsOf(e.Upper), "key_metadata": e.key, "split_offsets": listOf(e.Offsets), "equality_ids": listOf(e.EqualityIDs),
		"sort_order_id": e.sortOrder, "referenced_data_file": e.referenced,
	}
	if e.blob != nil {
		file["content_offset"], file["content_size_in_bytes"] = e.blob.offset, e.blob.size
	}
	if e.firstRow != nil {
		file["first_row_id"] = *e.firstRow
	}
	r := record{"status": e.status, "snapshot_id": e.snapshot, "data_file": file}
	if e.status != added {
		r["file_sequence_number"] = e.fileSequence
	}
	if e.status != added || e.sequence > 0 {
		r["sequence_number"] = e.sequence
	}
	if e.status == existing || e.status == added && e.sequence > 0 {
		w.minSequence = min(w.minSequence, e.sequence)
	}
	w.files[e.status]++
	w.rows[e.status] += e.Rows
	w.file.add(r)
}

// widen extends a range to include v. Iceberg orders -0.0 before 0.0.
func widen(lower, upper, v types.Value) (_, _ types.Value) {
	if lower == nil {
		return v, v
	}
	if f, ok := v.(float64); ok {
		return min(lower.(float64), f), max(upper.(float64), f)
	}
	if types.Compare(types.Type{}, v, lower) < 0 {
		return v, upper
	}
	if types.Compare(types.Type{}, v, upper) > 0 {
		return lower, v
	}
	return lower, upper
}

func (w *manifestWriter) save() (manifest, error) {
	w.partitions = []any{}
	for i := range w.fields {
		summary := record{"contains_null": w.nulls[i], "contains_nan": w.nans[i], "lower_bound": nil, "upper_bound": nil}
		if t := w.fields[i].to; w.lower[i] != nil {
			summary["lower_bound"], summary["upper_bound"] = encodeValue(t, w.lower[i]), encodeValue(t, w.upper[i])
		}
		w.partitions = append(w.partitions, summary)
	}
	err := w.file.save(w.table, w.path)
	w.length = int64(len(w.file.data))
	return w.manifest, err
}

// manifestSet writes entries into a manifest for each partition spec and kind of content.
type manifestSet struct {
	table    *table
	snapshot int64
	writers  []*manifestWriter
}

func (s *manifestSet) add(spec int, e *entry) error {
	content := min(e.Content, 1)
	at := slices.IndexFunc(s.writers, func(w *manifestWriter) bool { return w.spec == spec && w.content == content })
	if at < 0 {
		w, err := s.table.newManifest(spec, content, s.snapshot)
		if err != nil {
			return err
		}
		at, s.writers = len(s.writers), append(s.writers, w)
	}
	s.writers[at].add(e)
	return nil
}

// save returns the manifests that it has written, also with an error.
func (s *manifestSet) save() (all []manifest, err error) {
	for _, w := range s.writers {
		m, err := w.save()
		if err != nil {
			return all, err
		}
		all = append(all, m)
	}
	return all, nil
}

// saveList writes the manifest list of s. The manifests that s adds get its sequence number. From version 3 on, the data
// manifests without row ids get them, and s counts these.
func (t *table) saveList(s *snapshot, all []manifest) error {
	header := map[string]string{"snapshot-id": fmt.Sprint(s.ID), "parent-snapshot-id": "null", "format-version": strconv.Itoa(t.Version)}
	if s.Parent != nil {
		header["parent-snapshot-id"] = fmt.Sprint(*s.Parent)
	}
	if t.Version > 1 {
		header["sequence-number"] = fmt.Sprint(s.Sequence)
	}
	if t.Version >= vectorsVersion {
		s.FirstRow, s.AddedRows, header["first-row-id"] = new(t.NextRow), new(int64), fmt.Sprint(t.NextRow)
	}
	file := newAvroFile(listEntryType(t.Version), header)
	for _, m := range all {
		if m.snapshot == s.ID {
			m.sequence, m.minSequence = s.Sequence, min(m.minSequence, s.Sequence)
		}
		r := record{
			"manifest_path": m.path, "manifest_length": m.length, "partition_spec_id": m.spec, "content": m.content,
			"sequence_number": m.sequence, "min_sequence_number": m.minSequence, "added_snapshot_id": m.snapshot, "key_metadata": m.key,
		}
		if m.firstRow != nil {
			r["first_row_id"] = *m.firstRow
		} else if s.FirstRow != nil && m.content == dataContent {
			r["first_row_id"] = *s.FirstRow + *s.AddedRows
			*s.AddedRows += m.rows[added] + m.rows[existing]
		}
		if m.partitions != nil {
			r["partitions"] = m.partitions
		}
		for status, name := range statusNames {
			if m.files[status] >= 0 {
				r[name+"_files_count"] = m.files[status]
			}
			if m.rows[status] >= 0 {
				r[name+"_rows_count"] = m.rows[status]
			}
		}
		file.add(r)
	}
	return file.save(t, s.ManifestList)
}
