package kafka

import (
	"math/bits"
	"sync"

	"github.com/twmb/franz-go/pkg/kgo"
)

// recordPool reuses the client's records, which are often larger than their messages. Keys and values are not pooled, so a decoder
// may keep them. Element i has slices with a capacity of 1<<i.
type recordPool [bits.UintSize + 1]sync.Pool

// GetRecords implements kgo.PoolRecords.
func (p *recordPool) GetRecords(n int) []kgo.Record {
	class := bits.Len(uint(max(n, 1) - 1))
	if records, ok := p[class].Get().(*[]kgo.Record); ok {
		return (*records)[:n]
	}
	return make([]kgo.Record, n, 1<<class)
}

// PutRecords implements kgo.PoolRecords.
func (p *recordPool) PutRecords(records []kgo.Record) {
	clear(records) // the client leaves those that it has skipped
	p[bits.Len(uint(cap(records)))-1].Put(&records)
}
