package schema

import (
	"encoding/json"
	"strconv"
	"strings"

	"github.com/weirstream/weir/codec"
)

// Family is a kind of codec whose schemas have rules of evolution of their own, such as Avro. Its codecs write each datum behind its length, an
// unsigned varint. Many goroutines may call its functions at once.
type Family struct {
	// Name begins the fingerprints of its codecs. It consists of letters and digits.
	Name string
	// Resolve returns a function that appends a datum of the schema written as one of the schema read. The error says why there is none.
	Resolve func(written, read string) (func(out, datum []byte) ([]byte, error), error)
	// AppendJSON appends a datum as JSON.
	AppendJSON func(out []byte, schema string, datum []byte) ([]byte, error)
}

// families is written by init functions only.
var families = map[string]*Family{}

// Register makes f known. Call it in an init function.
func Register(f *Family) { families[f.Name] = f }

// Fingerprint is the fingerprint of f's codec for a schema.
func (f *Family) Fingerprint(schema string) string {
	return codec.Shorten(f.Name + "(" + strconv.Quote(schema) + ")")
}

// schemaLeaves is Type.leaves for the schema of a Family. It shows a record in Avro's JSON field by field, and any other schema as it is.
func schemaLeaves(path string, schema []byte, visit func(path, name string)) {
	var record struct {
		Fields []struct {
			Name string
			Type json.RawMessage
		}
	}
	if json.Unmarshal(schema, &record) != nil || len(record.Fields) == 0 {
		visit(path, strings.Trim(string(schema), `"`))
		return
	}
	for _, f := range record.Fields {
		schemaLeaves(path+"."+f.Name, f.Type, visit)
	}
}
