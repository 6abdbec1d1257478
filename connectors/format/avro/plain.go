package avro

import (
	"encoding/binary"
	"io"
	"maps"
	"regexp"
	"slices"
)

var logicalTypeKey = regexp.MustCompile(`"logicalType"\s*:`)

// withoutLogicalTypes disables the logical types of a schema. The encoding of its data stays the same.
func withoutLogicalTypes(schema string) string {
	return logicalTypeKey.ReplaceAllString(schema, `"ignoredType":`)
}

// OpenPlain is like Open, but ignores logical types: a timestamp is an int64, and a decimal a []byte. It also returns the
// metadata in the file's header. It is for table formats, which define the meaning of values themselves.
func OpenPlain(at io.ReaderAt, size int64) (*Container[map[string]any], map[string][]byte, error) {
	c := &Container[object]{at: at, size: size, to: size}
	header := &counter{r: io.NewSectionReader(at, 0, size)}
	meta, err := readHeader(header, &c.sync)
	if err != nil {
		return nil, nil, err
	}
	c.start, c.pos = header.n, header.n
	schema, o := withoutLogicalTypes(string(meta["avro.schema"])), optionsOf(nil)
	if c.writer, err = parseTree(schema); err != nil {
		return nil, nil, err
	}
	if c.decode, err = decoderOf[object](&o, schema); err != nil {
		return nil, nil, err
	}
	if c.codec, err = codecOf(string(meta["avro.codec"])); err != nil {
		return nil, nil, err
	}
	return c, meta, nil
}

// NewPlainWriter returns a writer of the values that OpenPlain reads. Its header has the schema verbatim, and the given metadata.
func NewPlainWriter(codec, schema string, metadata map[string]string) (*ContainerWriter[map[string]any], error) {
	w, err := NewContainerWriter[object](codec, Schema(withoutLogicalTypes(schema)))
	if err != nil {
		return nil, err
	}
	all := map[string]string{"avro.codec": "null", "avro.schema": schema}
	if w.codec != nil {
		all["avro.codec"] = w.codec.Name()
	}
	maps.Copy(all, metadata)
	h := binary.AppendVarint([]byte(magic), int64(len(all)))
	for _, key := range slices.Sorted(maps.Keys(all)) {
		for _, s := range []string{key, all[key]} {
			h = append(binary.AppendVarint(h, int64(len(s))), s...)
		}
	}
	w.header = append(append(h, 0), w.sync[:]...)
	return w, nil
}
