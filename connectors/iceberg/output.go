package iceberg

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strings"
	"unicode/utf8"

	"github.com/weirstream/weir/connectors"
	"github.com/weirstream/weir/connectors/format/parquet"
	"github.com/weirstream/weir/filesystem"
	"github.com/weirstream/weir/sql/column"
	"github.com/weirstream/weir/sql/types"
)

// layout describes one kind of file.
type layout struct {
	content int
	fields  []parquet.IDField
	forms   []types.Physical
	metrics []metricsMode
	// validText says that the strings need no check of their UTF-8.
	validText bool
}

func newLayout(content int, fields []field, metrics func(column string) metricsMode) *layout {
	l := &layout{content: content, forms: column.Forms(sqlTypes(fields))}
	for i := range fields {
		l.fields, l.metrics = append(l.fields, fields[i].parquet()), append(l.metrics, metrics(fields[i].Name))
	}
	return l
}

func positionLayout() *layout {
	return newLayout(positionDeletes, positionFields, func(string) metricsMode { return metricsMode{true, wholeBounds} })
}

// output writes one kind of file for one partition.
type output struct {
	writer    *writer
	partition *partition
	layout    *layout

	rows  int64        // since the last committable
	batch column.Batch // rows that wait
	bytes int          // estimated, of batch
	file  *openFile
	path  string // of the file that gets the rows that wait; "" until it is needed
	done  []dataFile
}

// openFile is a file that is being written.
type openFile struct {
	dataFile
	to      filesystem.Writer
	parquet *parquet.IDWriter
	stats   []statistics
}

func (f *openFile) Write(p []byte) (int, error) {
	f.Size += int64(len(p))
	return f.to.Write(p)
}

// directRows is the size from which a batch is written as it is. Smaller ones are cheaper to combine.
const directRows = 256

// isAll reports whether rows are those from 0 to n-1, in order.
func isAll(rows []int32, n int) bool {
	for i, row := range rows {
		if int(row) != i {
			return false
		}
	}
	return len(rows) == n
}

// hasValues reports whether each column of b has a value for each row. One that is all NULL may have none.
func (l *layout) hasValues(b *column.Batch) bool {
	for i, form := range l.forms {
		c := &b.Columns[i]
		if form == types.Ints && len(c.Ints) < b.N || form == types.Floats && len(c.Floats) < b.N || form == types.Texts && len(c.Texts) < b.N {
			return false
		}
	}
	return true
}

// add takes some rows of b, each of about width bytes.
func (o *output) add(b *column.Batch, rows []int32, width int) error {
	if len(rows) == 0 {
		return nil
	}
	w := o.writer
	if o.file != nil && o.batch.N == 0 && len(rows) >= directRows && isAll(rows, b.N) && o.layout.hasValues(b) {
		o.rows += int64(len(rows))
		return o.write(b)
	}
	o.batch.Gather(o.layout.forms, b, rows)
	o.rows, o.bytes, w.waiting = o.rows+int64(len(rows)), o.bytes+len(rows)*width, w.waiting+len(rows)*width
	if o.file != nil && o.batch.N >= column.BatchRows || o.batch.N >= openAtRows && w.open < maxOpenFiles {
		return o.flush()
	}
	return nil
}

// addPosition takes a position delete. They must come sorted by file and row.
func (o *output) addPosition(path string, row int64) error {
	if o.batch.Columns == nil {
		o.batch.Columns = make([]column.Column, len(positionFields))
	}
	paths, rows := &o.batch.Columns[0], &o.batch.Columns[1]
	paths.Texts, rows.Ints = append(paths.Texts, path), append(rows.Ints, row)
	if o.batch.N++; o.batch.N < column.BatchRows {
		return nil
	}
	return o.flush()
}

func (w *writer) dataDir() string {
	return strings.TrimSuffix(cmp.Or(w.settings.dataPath, w.tables.table.Location+"/data"), "/")
}

// next returns the file and the position of the next row. The rows of one call of add go into one file.
func (o *output) next() (path string, row int64) {
	if w := o.writer; o.path == "" {
		suffix := []string{"", "-positions", "-deletes"}[o.layout.content]
		o.path = fmt.Sprintf("%s/%s%05d-%s%s%s.parquet", w.dataDir(), o.partition.folder, w.ctx.Subtask, w.tag, newUUID(), suffix)
	}
	if o.file != nil {
		row = o.file.Rows
	}
	return o.path, row + int64(o.batch.N)
}

func (o *output) create() error {
	w, l := o.writer, o.layout
	t, err := w.tables.get(context.Background())
	if err == nil {
		err = sameTable(t, w.table.UUID)
	}
	if err != nil {
		return err
	}
	f := &openFile{dataFile: dataFile{Content: l.content, Format: parquetFormat, Partition: o.partition.values}}
	f.Path, _ = o.next()
	if f.to, err = t.files.create(f.Path); err != nil {
		return err
	}
	o.file, f.stats = f, make([]statistics, len(l.fields))
	w.open++
	f.parquet, err = parquet.NewIDWriter(f, l.fields, w.settings.codec, w.settings.groupSize)
	return err
}

// flush writes the rows that wait.
func (o *output) flush() error {
	if o.batch.N == 0 {
		return nil
	}
	if o.file == nil {
		if err := o.create(); err != nil {
			return err
		}
	}
	b := o.batch
	o.batch.N, o.bytes, o.writer.waiting = 0, 0, o.writer.waiting-o.bytes
	err := o.write(&b)
	for i, c := range b.Columns {
		b.Columns[i] = column.Column{Ints: c.Ints[:0], Floats: c.Floats[:0], Texts: c.Texts[:0]}
	}
	return err
}

// write writes all rows of b to the open file, and completes that if it is full. No rows may wait.
func (o *output) write(b *column.Batch) error {
	f := o.file
	vectors := make([]parquet.Vector, len(b.Columns))
	for i := range b.Columns {
		vectors[i] = parquet.Vector(b.Columns[i])
		if err := f.stats[i].add(&o.layout.fields[i], &b.Columns[i], b.N, o.layout.validText); err != nil {
			return err
		}
	}
	if err := f.parquet.Write(vectors, b.N); errors.Is(err, parquet.ErrValue) {
		return connectors.Permanent(err)
	} else if err != nil {
		return err
	}
	f.Rows += int64(b.N)
	if f.parquet.Size() >= o.writer.settings.fileSize {
		return o.finish()
	}
	return nil
}

// finish writes the rows that wait, and completes the file.
func (o *output) finish() (err error) {
	if err := o.flush(); err != nil || o.file == nil {
		return err
	}
	f := o.file
	if f.Offsets, f.ColumnSizes, err = f.parquet.Close(); err != nil {
		return err
	}
	if err := f.to.Commit(); err != nil {
		return o.writer.table.files.explain(err)
	}
	f.Values, f.Nulls, f.NaNs, f.Lower, f.Upper = map[int]int64{}, map[int]int64{}, map[int]int64{}, map[int][]byte{}, map[int][]byte{}
	for i, field := range o.layout.fields {
		if f.Content == equalityDeletes {
			f.EqualityIDs = append(f.EqualityIDs, int64(field.ID))
		}
		if field.Type.IsText() || field.Type.IsBytes() {
			low, high := f.parquet.TextBounds(i)
			f.stats[i].bounds.Texts = []string{low, high}
		}
		if field.Children == nil && o.layout.metrics[i].counts {
			f.stats[i].report(&f.dataFile, field, o.layout.metrics[i].length)
		}
	}
	o.done, o.file, o.path, o.batch = append(o.done, f.dataFile), nil, "", column.Batch{}
	o.writer.open--
	return nil
}

func (o *output) abort() {
	if o.file != nil {
		o.file.to.Abort()
	}
}

// discard drops the rows that wait and the open file, and frees their share of the writer's memory.
func (o *output) discard() {
	o.abort()
	if o.file != nil {
		o.writer.open--
	}
	o.writer.waiting -= o.bytes
	o.file, o.batch, o.bytes = nil, column.Batch{}, 0
}

// statistics are those of a top-level column of a file.
type statistics struct {
	nulls, nans int64
	// bounds has the least and the greatest value, in the column's physical form, once there is one.
	bounds column.Column
}

func extend[T cmp.Ordered](s *statistics, bounds []T, c *column.Column, values []T) []T {
	if c.Nulls == nil && len(values) > 0 {
		low, high := values[0], values[0]
		for _, v := range values {
			low, high = min(low, v), max(high, v)
		}
		if low <= high && bounds != nil { // else there is a NaN
			bounds[0], bounds[1] = min(bounds[0], low), max(bounds[1], high)
			return bounds
		}
	}
	for i, v := range values {
		switch {
		case c.Nulls != nil && c.Null(i):
			s.nulls++
		case v != values[i]: // NaN
			s.nans++
		case bounds == nil:
			bounds = []T{v, v}
		default:
			bounds[0], bounds[1] = min(bounds[0], v), max(bounds[1], v)
		}
	}
	return bounds
}

func (s *statistics) add(f *parquet.IDField, c *column.Column, n int, validText bool) error {
	switch form := f.Type.Physical(); {
	case f.Children != nil:
	case form == types.Ints:
		s.bounds.Ints = extend(s, s.bounds.Ints, c, c.Ints[:n])
	case form == types.Floats:
		s.bounds.Floats = extend(s, s.bounds.Floats, c, c.Floats[:n])
	case f.Type.Kind == types.Decimal:
		s.bounds.Texts = extend(s, s.bounds.Texts, c, c.Texts[:n])
	default:
		return s.addTexts(f, c, n, f.Type.IsText() && !validText)
	}
	return nil
}

// addTexts leaves the bounds to the Parquet writer, which needs them for its pages.
func (s *statistics) addTexts(f *parquet.IDField, c *column.Column, n int, validate bool) error {
	if !validate && c.Nulls == nil {
		return nil
	}
	for i, v := range c.Texts[:n] {
		if c.Null(i) {
			s.nulls++
		} else if validate && !utf8.ValidString(v) {
			return errNotUTF8(f.Name, v)
		}
	}
	return nil
}

// errNotUTF8 is the error for a string at which other engines would refuse the whole file.
func errNotUTF8(name, value string) error {
	return permanentf("column %s: %.60q is not valid UTF-8; use a binary column for it", name, value)
}

func (s *statistics) report(to *dataFile, f parquet.IDField, length int) {
	t := f.Type
	if to.Values[f.ID], to.Nulls[f.ID] = to.Rows, s.nulls; t.IsFloating() {
		to.NaNs[f.ID] = s.nans
	}
	if length == 0 || s.nulls+s.nans == to.Rows || f.UUID { // Java compares UUIDs as signed numbers, and others as bytes
		return
	}
	low, high, bounded := s.bounds.Value(t, 0), s.bounds.Value(t, 1), true
	if t.Kind == types.Varchar || t.Kind == types.Varbinary {
		low = prefix(t, low.(string), length)
		high, bounded = upperPrefix(t, high.(string), length)
	}
	if to.Lower[f.ID] = encodeValue(t, low); bounded {
		to.Upper[f.ID] = encodeValue(t, high)
	}
}
