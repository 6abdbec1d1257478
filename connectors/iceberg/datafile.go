package iceberg

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"reflect"
	"slices"
	"time"
	"unsafe"

	"github.com/weirstream/weir/connectors"
	"github.com/weirstream/weir/connectors/format/parquet"
	"github.com/weirstream/weir/filesystem"
	"github.com/weirstream/weir/sql/column"
	"github.com/weirstream/weir/sql/types"
)

// fileReader reads some fields of a data or delete file. Its columns have the fields' own SQL types.
type fileReader struct {
	*parquet.File
	path      string
	source    *watchedFile
	vectors   *parquet.VectorReader
	record    reflect.Type
	types     []types.Type
	constants []types.Value // by column: the value of one that the file lacks
}

// watchedFile notes a failure of the storage, which the Parquet reader would take for damage.
type watchedFile struct {
	filesystem.File
	err error
}

func (f *watchedFile) ReadAt(p []byte, at int64) (int, error) {
	n, err := f.File.ReadAt(p, at)
	if err != nil && !errors.Is(err, io.EOF) {
		f.err = err
	}
	return n, err
}

// nameMapping gives ids to the fields of files that were written without them.
type nameMapping struct {
	ID     int `json:"field-id"`
	Names  []string
	Fields []nameMapping
}

func applyMapping(nodes []parquet.Node, mapping []nameMapping) {
	for i := range nodes {
		at := slices.IndexFunc(mapping, func(m nameMapping) bool { return slices.Contains(m.Names, nodes[i].Name) })
		if at < 0 && len(nodes) == 1 && len(mapping) == 1 && slices.Contains(mapping[0].Names, "element") { // writers name it freely
			at = 0
		}
		if at >= 0 {
			nodes[i].ID = mapping[at].ID
			applyMapping(nodes[i].Children, mapping[at].Fields)
		}
	}
}

func nodeWithID(nodes []parquet.Node, id int) *parquet.Node {
	if i := slices.IndexFunc(nodes, func(n parquet.Node) bool { return n.ID == id }); i >= 0 {
		return &nodes[i]
	}
	return nil
}

// openData opens a file that a manifest names.
func (t *table) openData(path string) (filesystem.File, int64, error) {
	file, size, err := t.files.open(path)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, 0, missingFile(path, permanentf("%w; its snapshot may have expired while it was read", err))
	} else if isForbidden(err) {
		return nil, 0, &fileError{path, "forbidden", err}
	}
	return file, size, err
}

// openFile opens a file that has rows rows. constants has values for the fields that it may lack. With complete, it must have all.
func (t *table) openFile(path string, rows int64, fields []field, constants map[int]types.Value, complete bool) (*fileReader, error) {
	file, size, err := t.openData(path)
	if err != nil {
		return nil, err
	}
	r := &fileReader{path: path, source: &watchedFile{File: file}, types: sqlTypes(fields)}
	layout, err := t.layout(r.source, size)
	for i := 0; err == nil && i < len(fields); i++ {
		if r.constants = append(r.constants, nil); nodeWithID(layout, fields[i].ID) == nil {
			if r.constants[i] = constants[fields[i].ID]; complete {
				err = fmt.Errorf("the file lacks the column %s", fields[i].Name)
			}
		}
	}
	if err == nil {
		r.record, err = structOf(fields, layout, "")
	}
	if err == nil {
		r.File, err = parquet.Open(r.source, size, r.record)
	}
	if err == nil && r.Starts()[len(r.Starts())-1] != rows {
		err = fmt.Errorf("the file has %d rows, and its manifest says %d", r.Starts()[len(r.Starts())-1], rows)
	}
	if err != nil {
		return nil, errors.Join(r.failure(err), file.Close())
	}
	r.vectors = r.Vectors(r.types)
	return r, nil
}

func (t *table) layout(file io.ReaderAt, size int64) ([]parquet.Node, error) {
	const property = "schema.name-mapping.default"
	layout, err := parquet.Layout(file, size)
	if err != nil || slices.ContainsFunc(layout, func(n parquet.Node) bool { return n.ID != 0 }) {
		return layout, err
	}
	var mapping []nameMapping
	if err := json.Unmarshal([]byte(t.Properties[property]), &mapping); err != nil {
		return nil, fmt.Errorf("its columns have no field ids, and the table has no valid property '%s'", property)
	}
	applyMapping(layout, mapping)
	return layout, nil
}

func (r *fileReader) failure(err error) error {
	if r.source.err != nil {
		return r.source.err
	}
	return damagedFile(r.path, connectors.Permanent(fmt.Errorf("%s: %w", r.path, err)))
}

func (r *fileReader) close() error { return errors.Join(r.Close(), r.source.Close()) }

var leafTypes = map[types.Kind]reflect.Type{
	types.Boolean: reflect.TypeFor[*bool](), types.Int: reflect.TypeFor[*int32](), types.BigInt: reflect.TypeFor[*int64](),
	types.Float: reflect.TypeFor[*float32](), types.Double: reflect.TypeFor[*float64](), types.Decimal: reflect.TypeFor[*parquet.Decimal](),
	types.Varchar: reflect.TypeFor[*string](), types.Binary: reflect.TypeFor[[]byte](), types.Varbinary: reflect.TypeFor[[]byte](),
	types.Date: reflect.TypeFor[*parquet.Date](), types.Time: reflect.TypeFor[*parquet.Clock](),
	types.Timestamp: reflect.TypeFor[*time.Time](), types.TimestampLtz: reflect.TypeFor[*time.Time](),
}

// structOf returns the struct by which package parquet reads fields. It has the names that the file gives their ids (I3).
func structOf(fields []field, nodes []parquet.Node, tags string) (reflect.Type, error) {
	all := make([]reflect.StructField, len(fields))
	for i := range fields {
		f, node := &fields[i], nodeWithID(nodes, fields[i].ID)
		if node == nil && len(f.Initial) > 0 && string(f.Initial) != "null" {
			return nil, fmt.Errorf("column %s has a default value of format version 3, which is not supported; compact the table", f.Name)
		} else if node == nil {
			node = &parquet.Node{Name: "\x00absent"}
		}
		t, err := goTypeOf(f, node.Children)
		if err != nil {
			return nil, err
		}
		tag := fmt.Sprintf("%s:%q %s:%q %s", parquet.NameTag, node.Name, parquet.TypeTag, f.sql().Nullable(), tags)
		all[i] = reflect.StructField{Name: fmt.Sprint("C", i), Type: t, Tag: reflect.StructTag(tag)}
	}
	return reflect.StructOf(all), nil
}

func goTypeOf(f *field, nodes []parquet.Node) (t reflect.Type, err error) {
	switch children := f.Type.children; f.Type.kind {
	case structKind:
		t, err = structOf(children, nodes, "")
	case listKind:
		if len(nodes) > 0 {
			nodes = nodes[0].Children
		}
		if t, err = goTypeOf(&children[0], nodes); err == nil {
			t = reflect.SliceOf(t)
		}
	case mapKind:
		if nodes = slices.Clone(nodes); len(nodes) == 2 && nodes[0].ID == 0 {
			nodes[0].ID, nodes[1].ID = children[0].ID, children[1].ID
		}
		if t, err = structOf(children, nodes, parquet.EntryTag+`:""`); err == nil {
			t = reflect.SliceOf(t)
		}
	default:
		return leafTypes[f.sql().Kind], nil
	}
	if err != nil {
		return nil, err
	}
	return reflect.PointerTo(t), nil
}

// boxed converts a field of the struct.
func boxed(t *types.Type, v reflect.Value) (_ types.Value, err error) {
	switch {
	case v.IsNil():
		return nil, nil
	case t.IsBytes():
		return string(v.Bytes()), nil
	}
	switch of := v.Elem(); {
	case t.Kind == types.Map:
		entries := make([]types.Entry, of.Len())
		for i := 0; i < len(entries) && err == nil; i++ {
			if entries[i].Key, err = boxed(t.Key, of.Index(i).Field(0)); err == nil {
				entries[i].Value, err = boxed(t.Elem, of.Index(i).Field(1))
			}
		}
		return entries, err
	case t.Kind == types.Array:
		list := make([]types.Value, of.Len())
		for i := 0; i < len(list) && err == nil; i++ {
			list[i], err = boxed(t.Elem, of.Index(i))
		}
		return list, err
	case t.Kind == types.Row:
		row := make([]types.Value, len(t.Fields))
		for i := 0; i < len(row) && err == nil; i++ {
			row[i], err = boxed(&t.Fields[i].Type, of.Field(i))
		}
		return row, err
	case of.CanInt():
		return of.Int(), nil
	case of.CanFloat():
		return of.Float(), nil
	case t.IsTimestamp():
		return t.OfStd(*v.Interface().(*time.Time)), nil
	case t.Kind == types.Decimal:
		d := v.Interface().(*parquet.Decimal)
		if x, fits := d.Unscaled.Rescale(d.Scale, t.Scale, t.Precision); fits && !d.IsText {
			return x, nil
		}
		return nil, fmt.Errorf("%s is not a %s", d, t)
	default:
		return of.Interface(), nil
	}
}

// read returns at most limit rows, or io.EOF.
func (r *fileReader) read(limit int) (column.Batch, error) {
	b := column.Batch{Columns: make([]column.Column, len(r.types))}
	all := false
	add := func(row unsafe.Pointer) error {
		record := reflect.NewAt(r.record, row).Elem()
		for i := range r.types {
			if all || !r.vectors.Decodes(i) {
				v, err := boxed(&r.types[i], record.Field(i))
				if err != nil {
					return err
				}
				b.Columns[i].Append(r.types[i], b.N, v)
			}
		}
		b.N++
		return nil
	}
	vectors := make([]parquet.Vector, len(r.types))
	if b.N = r.vectors.Read(limit, vectors, add); b.N > 0 {
		for i := range vectors {
			if r.vectors.Decodes(i) {
				b.Columns[i] = column.Column(vectors[i])
			}
		}
	} else { // the end, or rows that only the slow path can read or explain
		clear(b.Columns)
		for all = true; b.N < limit; {
			row, err := r.Next()
			if err == nil {
				err = add(row)
			}
			if err == io.EOF && b.N > 0 { // a wrapped one is damage
				break
			} else if err == io.EOF {
				return b, err
			} else if err != nil {
				return b, r.failure(err)
			}
		}
	}
	for i, v := range r.constants {
		if v != nil {
			b.Columns[i].Nulls = nil
			for row := range b.N {
				b.Columns[i].Set(r.types[i], row, v)
			}
		}
	}
	return b, nil
}

// fileScan reads the rows of a split that are not deleted.
type fileScan struct {
	table  *table
	split  *splitState
	spec   []transform
	filter *deleteFilter
	// initial has values for the fields that the file lacks, by id.
	initial map[int]types.Value
}

// each calls visit for each batch, with its position in the file, until visit fails. A batch has the fields, and may have further columns.
func (f *fileScan) each(fields []field, visit func(b *column.Batch, first int64) error) (err error) {
	s, constants := f.split, map[int]types.Value{} // files from Hive lack their partition columns
	maps.Copy(constants, f.initial)
	for i, v := range (&dataFile{Partition: s.Partition}).values(f.spec) {
		if f.spec[i].name == identity && f.spec[i].known {
			constants[f.spec[i].Source] = v
		}
	}
	file, err := f.table.openFile(s.Path, s.Rows, f.filter.extend(fields), constants, false)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, file.close()) }()
	starts := file.Starts()
	groups := len(starts) - 1
	if err := file.SeekTo(max(s.Row, starts[groups*s.Part/s.Parts]), starts[groups*(s.Part+1)/s.Parts]); err != nil {
		return err
	}
	const batchBytes = 8 << 20
	for limit := 64; ; {
		first := file.Row()
		batch, err := file.read(limit)
		if err == io.EOF { // a wrapped one is a failure
			return nil
		} else if err != nil {
			return err
		}
		limit = min(column.BatchRows, max(1, batchBytes/max(1, batch.TextBytesPerRow())))
		if err := f.filter.apply(&batch, first); err != nil {
			return err
		}
		if err := visit(&batch, first); err != nil {
			return err
		}
	}
}
