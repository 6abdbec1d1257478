package iceberg

import (
	"cmp"
	"context"
	"encoding/binary"
	"fmt"
	"hash/crc32"
	"maps"
	"math"
	"math/bits"
	"slices"
	"strconv"

	"github.com/weirstream/weir/filesystem"
	"github.com/weirstream/weir/sql/column"
)

// This file writes the deletion vectors of format version 3 (I10). positions.go reads them.

// encodeVector reverses decodeVector.
func encodeVector(s *rowSet) []byte {
	const wordsPerBitmap = 1 << 26 // 32 bits of positions
	var bitmaps []byte
	var key uint32
	for words := range slices.Chunk(s.words, wordsPerBitmap) {
		bitmaps = appendBitmap(binary.LittleEndian.AppendUint32(bitmaps, key), words)
		key++
	}
	body := append(binary.LittleEndian.AppendUint64([]byte(vectorMagic), uint64(key)), bitmaps...)
	data := append(binary.BigEndian.AppendUint32(nil, uint32(len(body))), body...)
	return binary.BigEndian.AppendUint32(data, crc32.ChecksumIEEE(body))
}

// appendBitmap appends a 32-bit Roaring bitmap without runs.
func appendBitmap(out []byte, words []uint64) []byte {
	order := binary.LittleEndian
	var headers, containers []byte
	var offsets []int
	for from := 0; from < len(words); from += containerWords {
		var container [containerWords]uint64
		copy(container[:], words[from:])
		values := (&rowSet{words: container[:]}).count()
		if values == 0 {
			continue
		}
		headers = order.AppendUint16(order.AppendUint16(headers, uint16(from/containerWords)), uint16(values-1))
		offsets = append(offsets, len(containers))
		for i, w := range container {
			if values > maxArrayValues {
				containers = order.AppendUint64(containers, w)
				continue
			}
			for ; w != 0; w &= w - 1 {
				containers = order.AppendUint16(containers, uint16(i<<6|bits.TrailingZeros64(w)))
			}
		}
	}
	out = append(order.AppendUint32(order.AppendUint32(out, cookieWithoutRuns), uint32(len(offsets))), headers...)
	for _, offset := range offsets {
		out = order.AppendUint32(out, uint32(8+8*len(offsets)+offset)) // after the cookie, the count, the headers and the offsets
	}
	return append(out, containers...)
}

const puffinMagic = "PFA1"

// puffinFile is a file of deletion vectors that is being written. The first vector creates it.
type puffinFile struct {
	writer  *writer
	path    string
	to      filesystem.Writer
	size    int64
	vectors []dataFile
}

func (p *puffinFile) write(data []byte) error {
	p.size += int64(len(data))
	_, err := p.to.Write(data)
	return err
}

// add writes the vector of a data file.
func (p *puffinFile) add(of liveFile, rows *rowSet) (err error) {
	if p.to == nil {
		p.path = p.writer.dataDir() + "/" + newUUID() + "-deletes.puffin"
		if p.to, err = p.writer.tables.table.files.create(p.path); err != nil {
			return err
		}
		err = p.write([]byte(puffinMagic))
	}
	data := encodeVector(rows)
	p.vectors = append(p.vectors, dataFile{
		Content: positionDeletes, Path: p.path, Format: puffinFormat, Partition: of.Partition, Rows: rows.count(), Spec: &of.spec,
		referenced: of.Path, blob: &blob{p.size, int64(len(data))},
	})
	return cmp.Or(err, p.write(data))
}

// finish completes the file, and returns its vectors. If failed is not nil, it drops the file and returns that error.
func (p *puffinFile) finish(failed error) ([]dataFile, error) {
	if p.to == nil {
		return nil, failed
	}
	const positionField, inherited = math.MaxInt32 - 2, -1
	var blobs []record
	for _, v := range p.vectors {
		blobs = append(blobs, record{
			"type": "deletion-vector-v1", "fields": []int{positionField}, "snapshot-id": inherited, "sequence-number": inherited,
			"offset": v.blob.offset, "length": v.blob.size,
			"properties": record{"referenced-data-file": v.referenced, "cardinality": strconv.FormatInt(v.Rows, 10)},
		})
	}
	payload := mustJSON(record{"blobs": blobs, "properties": record{"created-by": "Weir"}})
	const noFlags = "\x00\x00\x00\x00"
	footer := binary.LittleEndian.AppendUint32(append([]byte(puffinMagic), payload...), uint32(len(payload)))
	if err := cmp.Or(failed, p.write(append(footer, noFlags+puffinMagic...))); err != nil {
		p.to.Abort()
		return nil, err
	}
	for i := range p.vectors {
		p.vectors[i].Size = p.size
	}
	return p.vectors, p.writer.table.files.explain(p.to.Commit())
}

// id identifies a file among those of a snapshot. Deletion vectors share their paths.
func (f *dataFile) id() string {
	if f.blob == nil {
		return f.Path
	}
	return fmt.Sprint(f.Path, "#", f.blob.offset)
}

// mergeVectors writes a vector for each data file that some new position deletes refer to. It also has the rows that were deleted before.
// files are those that the deletes may refer to, with their delete files. superseded are the delete files that the vectors replace, by id.
func (w *writer) mergeVectors(
	ctx context.Context, files []liveFile, deletes []dataFile,
) (vectors []dataFile, superseded map[string]bool, err error) {
	t, data, index := w.table, map[string]liveFile{}, deleteIndex{}
	for _, f := range files {
		if f.Content == dataContent {
			data[f.Path] = f
		} else if err := index.add(f.partition, f.entry); err != nil {
			return nil, nil, err
		}
	}
	fresh := map[string][]int64{}
	for _, d := range deletes {
		if err := t.readDeletes(ctx, deleteFile{path: d.Path, rows: d.Rows}, positionFields, func(b *column.Batch) error {
			for i, path := range b.Columns[0].Texts[:b.N] {
				if f, live := data[path]; live { // a compaction may have replaced it
					fresh[f.Path] = append(fresh[f.Path], b.Columns[1].Ints[i])
				}
			}
			return nil
		}); err != nil {
			return nil, nil, err
		}
	}
	out, superseded := puffinFile{writer: w}, map[string]bool{}
	for _, path := range slices.Sorted(maps.Keys(fresh)) {
		f := data[path]
		var older []deleteFile
		if f.manifest != "" { // else it is not committed yet
			older = index.positions(f.partition, path, f.sequence)
		}
		var rows *rowSet
		if rows, err = t.deletedPositions(ctx, path, f.Rows, older); err != nil {
			err = fmt.Errorf("reading earlier deletes: %v", err) // not permanent: another engine may have replaced and expired them
			break
		}
		for _, row := range fresh[path] {
			rows.add(row)
		}
		if err = out.add(f, rows); err != nil {
			break
		}
		for _, d := range older {
			if d.first == path && d.last == path {
				superseded[d.id()] = true
			}
		}
	}
	vectors, err = out.finish(err)
	return vectors, superseded, err
}

// lineageFields are the columns in which a data file keeps the row lineage of rows that were copied from other files.
var lineageFields = []field{
	{ID: math.MaxInt32 - 107, Name: "_row_id", Type: fieldType{kind: "long"}},
	{ID: math.MaxInt32 - 108, Name: "_last_updated_sequence_number", Type: fieldType{kind: "long"}},
}

// inheritLineage fills in the nulls of the last two columns of b, which are the lineageFields. first is the position of b in the file.
func inheritLineage(b *column.Batch, f liveFile, first int64) {
	stored := b.Columns[len(b.Columns)-len(lineageFields):]
	ids, sequences := column.Column{Ints: make([]int64, b.N)}, column.Column{Ints: make([]int64, b.N)}
	for row := range b.N {
		switch {
		case !stored[0].Null(row):
			ids.Ints[row] = stored[0].Ints[row]
		case f.firstRow != nil:
			ids.Ints[row] = *f.firstRow + first + int64(row)
		default: // no snapshot has followed the table's upgrade
			ids.SetNull(row)
		}
		sequences.Ints[row] = f.sequence
		if !stored[1].Null(row) {
			sequences.Ints[row] = stored[1].Ints[row]
		}
	}
	stored[0], stored[1] = ids, sequences
}
