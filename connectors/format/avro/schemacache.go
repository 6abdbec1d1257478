package avro

import "sync"

// maxCachedSchemaBytes bounds the text of the schemas in one cache. The schema of an Iceberg manifest has about 4 KB.
const maxCachedSchemaBytes = 256 << 10

// schemaCache shares the result of compiling a schema, which takes longer than reading or writing a small file. The values must be safe
// for concurrent use.
type schemaCache[V any] struct {
	compile func(schema string) (V, error)

	// mu guards the fields below.
	mu     sync.Mutex
	values map[string]V
	bytes  int
}

// get compiles a schema unless the cache has it. A full cache is emptied.
func (c *schemaCache[V]) get(schema string) (V, error) {
	c.mu.Lock()
	v, cached := c.values[schema]
	c.mu.Unlock()
	if cached {
		return v, nil
	}
	v, err := c.compile(schema)
	if err != nil || len(schema) > maxCachedSchemaBytes {
		return v, err
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.values == nil || c.bytes+len(schema) > maxCachedSchemaBytes {
		c.values, c.bytes = map[string]V{}, 0
	}
	c.values[schema], c.bytes = v, c.bytes+len(schema)
	return v, nil
}
