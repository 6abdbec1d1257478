package avro

import (
	"strings"
	"testing"
)

func TestSchemaCacheCompilesOnceAndIsBounded(t *testing.T) {
	var compiled string
	c := schemaCache[byte]{compile: func(schema string) (byte, error) {
		compiled += schema[:1]
		return schema[0], nil
	}}
	for _, name := range "ababcca" { // two fit
		got, err := c.get(strings.Repeat(string(name), maxCachedSchemaBytes/2))
		if err != nil || got != byte(name) {
			t.Fatalf("the schema %c gave %c, %v", name, got, err)
		}
	}
	if compiled != "abca" {
		t.Errorf("compiled %q, want abca", compiled)
	}
}
