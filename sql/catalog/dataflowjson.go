package catalog

import (
	"encoding/json"
	"reflect"
	"slices"
	"strings"
	"sync"
)

// dataflowCacheBytes bounds the JSON whose decoded form is kept.
const dataflowCacheBytes = 1 << 20

// dataflowCodec converts a Dataflow to JSON and back. The entries of all members have the same one, so it remembers its results.
// Callers share no memory with it.
type dataflowCodec struct {
	mu      sync.Mutex           // guards all below
	decoded map[string]*Dataflow // by their JSON
	size    int                  // of those keys

	last     *Dataflow // the last that was encoded
	lastJSON string
}

var dataflowJSON = dataflowCodec{decoded: map[string]*Dataflow{}}

// decode returns nil for an empty text.
func (c *dataflowCodec) decode(text string) (*Dataflow, error) {
	if text == "" {
		return nil, nil
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	d, known := c.decoded[text]
	if known {
		return d.clone(), nil
	}
	if err := json.Unmarshal([]byte(text), &d); err != nil || len(text) > dataflowCacheBytes {
		return d, err
	}
	if c.size+len(text) > dataflowCacheBytes {
		clear(c.decoded)
		c.size = 0
	}
	c.decoded[strings.Clone(text)], c.size = d, c.size+len(text)
	return d.clone(), nil
}

func (c *dataflowCodec) encode(d *Dataflow) string {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.last == nil || !sameDataflow(*c.last, *d) {
		text, _ := json.Marshal(d) // strings, numbers and times always encode
		c.last, c.lastJSON = d.clone(), string(text)
	}
	return c.lastJSON
}

func (d *Dataflow) clone() *Dataflow {
	if d == nil {
		return nil
	}
	c := *d
	c.Members, c.Jobs = slices.Clone(d.Members), slices.Clone(d.Jobs)
	return &c
}

// sameDataflow is reflect.DeepEqual, but fast for many members.
func sameDataflow(a, b Dataflow) bool {
	same := slices.Equal(a.Members, b.Members)
	a.Members, b.Members = a.Members[:0], b.Members[:0]
	return same && reflect.DeepEqual(a, b)
}
