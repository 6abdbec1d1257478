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

type plainDecoder struct {
	tree   *node
	decode decodeDatum[object]
}

var plainDecoders = schemaCache[plainDecoder]{compile: func(schema string) (d plainDecoder, err error) {
	schema = withoutLogicalTypes(schema)
	if d.tree, err = parseTree(schema); err != nil {
		return d, err
	}
	d.decode, err = decoderOf[object](new(optionsOf(nil)), schema)
	return d, err
}}

var plainEncoders = schemaCache[encodeDatum[object]]{compile: func(schema string) (encodeDatum[object], error) {
	encode, _, err := encoderOf[object](new(optionsOf([]Option{Schema(withoutLogicalTypes(schema))})))
	return encode, err
}}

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
	decoder, err := plainDecoders.get(string(meta["avro.schema"]))
	if err != nil {
		return nil, nil, err
	}
	c.writer, c.decode = decoder.tree, decoder.decode
	if c.codec, err = codecOf(string(meta["avro.codec"])); err != nil {
		return nil, nil, err
	}
	return c, meta, nil
}

// NewPlainWriter returns a writer of the values that OpenPlain reads. Its header has the schema verbatim, and the given metadata.
func NewPlainWriter(codec, schema string, metadata map[string]string) (*ContainerWriter[map[string]any], error) {
	encode, err := plainEncoders.get(schema)
	if err != nil {
		return nil, err
	}
	w, err := newContainerWriter(codec, schema, encode)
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
