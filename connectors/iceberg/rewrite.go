package iceberg

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"

	"github.com/weirstream/weir/sql/column"
	"github.com/weirstream/weir/sql/types"
	"github.com/weirstream/weir/timeservice"
)

// This file compacts the files of a snapshot. replace.go commits the result.

const (
	// smallPercent is the share of the target size below which a file may be combined with others, as in Iceberg's own library.
	smallPercent = 75
	// tinyShare is the divisor for the target size below which a file is always cheap enough to rewrite: 4 MB by default.
	tinyShare = 128
	// deadPercent is the share of deleted rows from which a file is rewritten, and does not only get position deletes.
	deadPercent = 30
)

// liveFile is a data or delete file of a snapshot.
type liveFile struct {
	*entry
	spec      int
	partition string // see partitionKey; for a delete file, see deleteKey
	manifest  string
}

// liveFiles returns the files of a snapshot, the oldest first, and its manifests. Of the statistics only bounds and nulls are kept.
func (t *table) liveFiles(s *snapshot) (files []liveFile, manifests []manifest, err error) {
	manifests, err = t.manifests(s.ManifestList)
	for i := len(manifests) - 1; i >= 0 && err == nil; i-- {
		m := &manifests[i]
		err = t.entries(m, func(e *entry, spec []transform) error {
			f := liveFile{e, m.spec, partitionKey(m.spec, e.values(spec)), m.path}
			if e.Content != dataContent {
				f.partition = t.deleteKey(m.spec, e, spec)
			}
			e.ColumnSizes, e.Values, e.NaNs, e.Offsets = nil, nil, nil, nil
			files = append(files, f)
			return nil
		})
	}
	slices.SortStableFunc(files, func(a, b liveFile) int { return cmp.Compare(a.sequence, b.sequence) })
	return files, manifests, err
}

// rewrite is one compaction. It removes all equality deletes of its snapshot, and combines small files and position deletes.
type rewrite struct {
	*committer
	maintenanceSettings
	table   *table
	base    *snapshot
	files   []liveFile // of base
	index   deleteIndex
	deletes deleteCache
	writer  *writer // only its means to write files are used

	fields []field // of the new data files
	// A backfill copies all files, with the initial values of new fields by id, and commits update with them.
	initial map[int]types.Value
	update  *schemaUpdate

	removed map[string]liveFile // by id
	masked  map[string]bool     // the data files that get one new position delete file in place of their deletes
	added   []liveFile
}

func (c *committer) rewrite(ctx context.Context, t *table, s writeSettings) error {
	base := t.head(cmp.Or(c.Branch, mainBranch))
	if base == nil || !s.maintenance.rewrite.enabled {
		return nil
	}
	s.fileSize = s.maintenance.fileSize
	r := c.newRewrite(t, base, s)
	if err := r.prepare(ctx); err != nil || len(r.removed) == 0 {
		return err
	}
	return r.commit(ctx)
}

func (c *committer) newRewrite(t *table, base *snapshot, s writeSettings) *rewrite {
	return &rewrite{
		committer: c, maintenanceSettings: s.maintenance, table: t, base: base, index: deleteIndex{}, writer: c.fileWriter(t, s),
		fields: t.schema(t.CurrentSchema).Fields, removed: map[string]liveFile{}, masked: map[string]bool{},
	}
}

// prepare writes the new files, and deletes them again after an error.
func (r *rewrite) prepare(ctx context.Context) (err error) {
	if r.files, _, err = r.table.liveFiles(r.base); err == nil {
		err = r.write(ctx)
	}
	r.deletes.close()
	if err != nil {
		r.discard()
	}
	return err
}

// fileWriter returns a writer of which only the means to write files may be used.
func (c *committer) fileWriter(t *table, s writeSettings) *writer {
	tables := tableCache{name: c.Table, catalog: c.catalog, table: t, loaded: timeservice.Wall{}.Nanos()}
	return &writer{destination: c.destination, usage: &usage{}, ctx: c.ctx, tables: tables, table: t, settings: s}
}

// discard deletes the files that the rewrite has written. No request to commit them may have been sent.
func (r *rewrite) discard() {
	for _, f := range r.added {
		r.table.files.discard(f.Path)
	}
}

// write writes the new files, and notes the ones that they replace.
func (r *rewrite) write(ctx context.Context) error {
	data, equalities := map[string][]liveFile{}, map[string][]liveFile{}
	for _, f := range r.files {
		if f.Content == dataContent {
			data[f.partition] = append(data[f.partition], f)
		} else if err := r.index.add(f.partition, f.entry); err != nil {
			return err
		}
		if f.Content == equalityDeletes {
			equalities[f.partition] = append(equalities[f.partition], f)
		}
	}
	for _, partition := range slices.Sorted(maps.Keys(data)) {
		if err := r.writePartition(ctx, data[partition], slices.Concat(equalities[partition], equalities[everywhere])); err != nil {
			return err
		}
	}
	needed := map[string]bool{}
	for _, f := range r.files {
		if _, gone := r.removed[f.Path]; f.Content == dataContent && !gone && !r.masked[f.Path] {
			for _, d := range r.index.positions(f.partition, f.Path, f.sequence) {
				needed[d.id()] = true
			}
		}
	}
	for _, f := range r.files {
		if f.Content != dataContent && !needed[f.id()] {
			r.removed[f.id()] = f
		}
	}
	return nil
}

func (r *rewrite) writePartition(ctx context.Context, files, equalities []liveFile) error {
	if r.update != nil {
		return r.copy(ctx, files)
	}
	small := r.small(files)
	var group []liveFile
	for _, f := range files {
		positions := r.index.positions(f.partition, f.Path, f.sequence)
		dead := func(d deleteFile) bool { return d.vector != nil && d.rows*100 >= f.Rows*deadPercent }
		copied := small[f.Path] || slices.ContainsFunc(positions, dead) && readable(&f.dataFile) == nil
		scattered := len(positions) >= max(2, r.minFiles) && readable(&f.dataFile) == nil
		if !copied && (scattered || slices.ContainsFunc(equalities, func(d liveFile) bool { return r.table.mayDelete(d, f) })) {
			var err error
			if copied, err = r.resolveDeletes(ctx, f, scattered); err != nil {
				return err
			}
		}
		if copied {
			group = append(group, f)
		}
	}
	if len(group) == 0 {
		return nil
	}
	return r.copy(ctx, group)
}

// small returns the paths of the files to combine. A file joins only if the smaller ones together have at least half its size, so that a
// row is rewritten a few times in all.
func (r *rewrite) small(files []liveFile) map[string]bool {
	files = slices.DeleteFunc(slices.Clone(files), func(f liveFile) bool {
		return f.Size >= r.fileSize/100*smallPercent || f.Rows >= r.fileRows || readable(&f.dataFile) != nil
	})
	slices.SortStableFunc(files, func(a, b liveFile) int { return cmp.Compare(a.Size, b.Size) })
	n, total := 0, int64(0)
	for i, f := range files {
		if f.Size <= max(2*total, r.fileSize/tinyShare) {
			n = i + 1
		}
		total += f.Size
	}
	paths := map[string]bool{}
	for i := 0; n >= max(2, r.minFiles) && i < n; i++ {
		paths[files[i].Path] = true
	}
	return paths
}

// mayDelete reports whether equality deletes may apply to a row of a data file, by their sequence numbers and bounds.
func (t *table) mayDelete(deletes, data liveFile) bool {
	return deletes.sequence > data.sequence && t.mayShare(deletes.EqualityIDs, &deletes.dataFile, &data.dataFile)
}

// mayShare reports whether a row of deletes may equal one of data in the fields with some ids, by the bounds of the files.
func (t *table) mayShare(ids []int64, deletes, data *dataFile) bool {
	for _, wide := range ids {
		id := int(wide)
		fields, path := t.find(id)
		if nulls, counted := deletes.Nulls[id]; path == nil || !counted || nulls > 0 {
			continue
		}
		of := fieldAt(fields, path).sql().Nullable()
		less := func(upper, lower []byte) bool {
			a, b := decodeValue(of, upper), decodeValue(of, lower)
			return a != nil && b != nil && types.Compare(of, a, b) < 0
		}
		ordered := of.IsWhole() || of.IsText() || of.IsTimestamp() || of.Kind == types.Date
		if ordered && (less(deletes.Upper[id], data.Lower[id]) || less(data.Upper[id], deletes.Lower[id])) {
			return false
		}
	}
	return true
}

// open returns a data file as a split, with its filter, which the caller closes.
func (r *rewrite) open(ctx context.Context, f liveFile) (*fileScan, error) {
	spec, err := r.table.transforms(f.spec)
	if err = cmp.Or(err, readable(&f.dataFile)); err != nil {
		return nil, err
	}
	if !r.table.knowsSpec(f.spec) {
		return nil, fmt.Errorf("partition spec %d has a transform that is not supported", f.spec)
	}
	s := &splitState{Path: f.Path, Rows: f.Rows, Parts: 1, Spec: f.spec, Partition: f.Partition, Sequence: f.sequence}
	if r.index.covers(f.partition) {
		s.Deletes = r.base.ManifestList
	}
	t, err := r.writer.tables.get(ctx) // for its credentials
	if err != nil {
		return nil, err
	}
	current := &table{metadata: r.table.metadata, files: t.files}
	filter, err := r.deletes.filter(ctx, current, s, spec)
	return &fileScan{table: current, split: s, spec: spec, filter: filter, initial: r.initial}, err
}

// resolveDeletes finds the rows of a file that equality deletes apply to. It writes position deletes for them, or reports that the file
// is better copied without them. scattered means that it has many files of position deletes, which are combined in any case.
func (r *rewrite) resolveDeletes(ctx context.Context, f liveFile, scattered bool) (copied bool, err error) {
	file, err := r.open(ctx, f)
	if err != nil {
		return false, err
	}
	defer file.filter.close()
	live := &rowSet{rows: f.Rows}
	if len(file.filter.sets) == 0 && !scattered {
		return false, nil
	}
	if err := file.each(nil, func(b *column.Batch, first int64) error {
		for _, row := range b.Selected() {
			live.add(first + int64(row))
		}
		return ctx.Err()
	}); err != nil {
		return false, err
	}
	switch dead := f.Rows - live.count(); {
	case dead == file.filter.positions.count() && !scattered:
		return false, nil
	case dead*100 >= f.Rows*deadPercent || f.Size <= r.fileSize/tinyShare:
		return true, nil
	}
	r.masked[f.Path] = true
	if r.table.Version >= vectorsVersion {
		return false, r.mask(f, live)
	}
	return false, r.output(f, file.spec, positionLayout(), func(o *output) error {
		for row := range f.Rows {
			if live.has(row) {
				continue
			}
			if err := o.addPosition(f.Path, row); err != nil {
				return err
			}
		}
		return nil
	})
}

// mask writes the deletion vector that leaves only some rows of a file.
func (r *rewrite) mask(f liveFile, live *rowSet) error {
	dead, out := &rowSet{rows: f.Rows}, puffinFile{writer: r.writer}
	for row := range f.Rows {
		if !live.has(row) {
			dead.add(row)
		}
	}
	vectors, err := out.finish(out.add(f, dead))
	for _, v := range vectors {
		r.added = append(r.added, liveFile{entry: &entry{status: added, dataFile: v}, spec: f.spec})
	}
	return err
}

// copy writes the live rows of some files of one partition into new ones.
func (r *rewrite) copy(ctx context.Context, files []liveFile) error {
	fields, lineage := r.fields, r.table.Version >= vectorsVersion
	if lineage {
		fields = slices.Concat(fields, lineageFields)
	}
	for i := range fields {
		if err := fields[i].unsupported(); err != nil {
			return fmt.Errorf("column %w", err)
		}
	}
	spec, err := r.table.transforms(files[0].spec)
	if err != nil {
		return err
	}
	return r.output(files[0], spec, newLayout(dataContent, fields, r.writer.settings.metrics), func(o *output) error {
		for _, f := range files {
			file, err := r.open(ctx, f)
			if err != nil {
				return err
			}
			err = file.each(fields, func(b *column.Batch, first int64) error {
				b.Columns = b.Columns[:len(fields)]
				if lineage {
					inheritLineage(b, f, first)
				}
				err := o.add(b, b.Selected(), rowBytes(b))
				if err == nil && o.bytes > maxWaiting {
					err = o.flush()
				}
				return cmp.Or(err, ctx.Err())
			})
			if file.filter.close(); err != nil {
				return err
			}
			r.removed[f.Path] = f
		}
		return nil
	})
}

// output lets fill write files into the partition of a file, and adds them to the rewrite.
func (r *rewrite) output(beside liveFile, spec []transform, l *layout, fill func(*output) error) error {
	o := &output{writer: r.writer, partition: newPartition(spec, beside.values(spec)), layout: l}
	err := fill(o)
	if err == nil {
		err = o.finish()
	}
	o.abort()
	for _, f := range o.done {
		e := &entry{status: added, dataFile: f}
		if l.content == dataContent { // I5
			e.sequence = r.base.Sequence
		}
		r.added = append(r.added, liveFile{entry: e, spec: beside.spec})
	}
	return err
}
