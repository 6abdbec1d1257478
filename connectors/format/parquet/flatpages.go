package parquet

import (
	"bytes"
	"cmp"
	"encoding/binary"
	"errors"
	"hash/crc32"
	"io"
	"slices"
	"sync"

	"github.com/parquet-go/parquet-go"
	"github.com/parquet-go/parquet-go/encoding"
	"github.com/parquet-go/parquet-go/encoding/thrift"
	"github.com/parquet-go/parquet-go/format"
)

// plainDictionary is the dictionary encoding of Parquet 1.0.
const plainDictionary = format.PlainDictionary //nolint:staticcheck // It is deprecated for writers, but files still have it.

// headerRoom is the size, in bytes, up to which flatPages is sure to read the header of a page.
const headerRoom = 64 << 10

// errUnusual leaves a row group to the library, which either reads it or says what is wrong with it.
var errUnusual = errors.New("a page is damaged or unusual")

// flatPages reads the pages of a top-level column that is not repeated. Unlike the library, it does not copy plain numbers, and
// leaves dictionary indexes encoded. So a batch is decoded straight from the decompressed page.
type flatPages struct {
	leaf        *parquet.Column
	codec       format.CompressionCodec
	at          io.ReaderAt
	offset, end int64  // of the part of the chunk that is not read yet
	values      int64  // that are still to come
	unread      []byte // the end of raw

	// These buffers are reused for each page.
	raw, plain, decoded, levels []byte
	offsets                     []uint32
}

// flatPage is valid until the next one is read.
type flatPage struct {
	isDictionary bool
	rows         int
	levels       []byte // 1 for each row that has a value; nil if all have one
	// A page has either its values, or their indexes in the dictionary.
	indexed bool
	values  encoding.Values
	indexes hybrid
}

// idlePages keeps the buffers of closed readers, since each row group is a split with readers of its own.
var idlePages = sync.Pool{New: func() any { return new(flatPages) }}

func openFlatPages(g rowGroup, leaf *parquet.Column) *flatPages {
	p, meta := idlePages.Get().(*flatPages), &g.meta.Columns[leaf.Index()].MetaData
	p.leaf, p.codec, p.at, p.values, p.unread = leaf, meta.Codec, g.at, meta.NumValues, nil
	p.offset = cmp.Or(meta.DictionaryPageOffset, meta.DataPageOffset)
	p.end = p.offset + meta.TotalCompressedSize
	return p
}

func (p *flatPages) close() {
	p.leaf, p.at = nil, nil
	idlePages.Put(p)
}

// fill makes sure that unread has n bytes, or else the rest of the chunk.
func (p *flatPages) fill(n int) error {
	had := len(p.unread)
	if had >= n || p.offset >= p.end {
		return nil
	}
	more := int(min(int64(max(n-had+headerRoom, readSize)), p.end-p.offset))
	p.raw = append(slices.Grow(p.raw[:0], had+more+padding), p.unread...)
	got, err := p.at.ReadAt(p.raw[had:had+more], p.offset)
	if got < more && !errors.Is(err, io.EOF) { // repairChunkSizes may have moved the end beyond that of the file
		return err
	}
	p.unread, p.offset = p.raw[:had+got], p.offset+int64(more)
	return nil
}

// read returns the next page as it is stored.
func (p *flatPages) read() (h *format.PageHeader, body []byte, err error) {
	if err := p.fill(headerRoom); err != nil {
		return nil, nil, err
	}
	r, h := bytes.NewReader(p.unread), new(format.PageHeader)
	if err := thrift.NewDecoder(new(thrift.CompactProtocol).NewReader(r)).Decode(h); err != nil {
		return nil, nil, err
	}
	p.unread = p.unread[len(p.unread)-r.Len():]
	size := int(h.CompressedPageSize)
	if size > maxPage || h.UncompressedPageSize > maxPage {
		return nil, nil, errUnusual
	}
	if err := p.fill(size); err != nil {
		return nil, nil, err
	}
	body, p.unread = p.unread[:size], p.unread[size:]
	if h.CRC != 0 && uint32(h.CRC) != crc32.ChecksumIEEE(body) {
		return nil, nil, errUnusual
	}
	return h, body, nil
}

// next returns the next page. It panics at a length that exceeds the data.
func (p *flatPages) next() (page flatPage, err error) {
	h, body, err := p.read()
	if err != nil {
		return page, err
	}
	var levels []byte
	optional, size, as := p.leaf.MaxDefinitionLevel() > 0, int(h.UncompressedPageSize), format.Plain
	switch v1, v2, dictionary := &h.DataPageHeader.V, &h.DataPageHeaderV2.V, &h.DictionaryPageHeader.V; {
	case h.Type == format.DictionaryPage && (dictionary.Encoding == format.Plain || dictionary.Encoding == plainDictionary):
		page.isDictionary, page.rows = true, int(dictionary.NumValues)
		body, err = p.decompress(body, size)
	case h.Type == format.DataPage && h.DataPageHeader.Valid && (!optional || v1.DefinitionLevelEncoding == format.RLE):
		page.rows, as = int(v1.NumValues), v1.Encoding
		body, err = p.decompress(body, size)
		if optional && err == nil {
			end := 4 + int(binary.LittleEndian.Uint32(body))
			levels, body = body[4:end], body[end:]
		}
	case h.Type == format.DataPageV2 && h.DataPageHeaderV2.Valid && v2.NumRows == v2.NumValues:
		page.rows, as = int(v2.NumValues), v2.Encoding
		end := int(v2.RepetitionLevelsByteLength + v2.DefinitionLevelsByteLength)
		levels, body = body[v2.RepetitionLevelsByteLength:end], body[end:]
		if len(body) > 0 && (!v2.IsCompressed.Valid || v2.IsCompressed.V) {
			body, err = p.decompress(body, size-end)
		}
	default:
		err = errUnusual
	}
	if !page.isDictionary {
		p.values -= int64(page.rows)
	}
	if err != nil || p.values < 0 || page.rows < 0 || page.rows > maxPage || page.isDictionary && page.rows > 8*len(body) {
		return page, cmp.Or(err, errUnusual)
	}
	if optional && !page.isDictionary {
		if page.levels, err = p.decodeLevels(levels, page.rows); err != nil {
			return page, err
		}
	}
	err = p.decodeValues(&page, body, as)
	return page, err
}

func (p *flatPages) decompress(data []byte, size int) ([]byte, error) {
	if p.codec == format.Uncompressed {
		return data, nil
	}
	plain, err := parquet.LookupCompressionCodec(p.codec).Decode(slices.Grow(p.plain[:0], size+padding)[:size], data)
	if err != nil || len(plain) != size {
		return nil, cmp.Or(err, errUnusual)
	}
	p.plain = slices.Grow(plain, padding)
	return p.plain, nil
}

// decodeLevels returns flatPage.levels.
func (p *flatPages) decodeLevels(data []byte, rows int) ([]byte, error) {
	h, allPresent := hybrid{data: data, width: 1}, true
	err := h.runs(rows, func(_, _ int) { allPresent = allPresent && h.packed == nil && h.repeated == 1 })
	if err != nil || allPresent {
		return nil, err
	}
	p.levels = slices.Grow(p.levels[:0], rows)[:rows]
	return p.levels, lookUp(&hybrid{data: data, width: 1}, p.levels, []byte{0, 1})
}

var isLittleEndian = binary.NativeEndian.Uint16([]byte{1, 0}) == 1

func (p *flatPages) decodeValues(page *flatPage, data []byte, as format.Encoding) (err error) {
	switch t := p.leaf.Type(); {
	case len(data) == 0: // all rows are null
		page.values = t.NewValues(nil, nil)
	case as == plainDictionary || as == format.RLEDictionary:
		page.indexed, page.indexes = true, hybrid{data: data[1:], width: uint(data[0])}
		if page.indexes.width > maxWidth { // also if no row has a value, as in the library
			return errUnusual
		}
	case as == format.Plain && t.Kind() != parquet.ByteArray && isLittleEndian:
		page.values = t.NewValues(slices.Clip(data), nil)
	default:
		p.decoded = slices.Grow(p.decoded[:0], len(data))
		page.values, err = t.Decode(t.NewValues(p.decoded, p.offsets[:0]), data, parquet.LookupEncoding(as))
		if decoded, offsets := page.values.Data(); offsets != nil {
			p.decoded, p.offsets = decoded, offsets
		} else {
			p.decoded = decoded
		}
	}
	return err
}
