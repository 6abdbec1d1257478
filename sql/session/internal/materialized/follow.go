package materialized

import (
	"context"
	"crypto/sha256"
	"time"

	"github.com/weirstream/weir/connectors"
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/sql/column"
	"github.com/weirstream/weir/sql/exec/matview"
	"github.com/weirstream/weir/sql/plan"
)

const (
	// pollInterval is the least time between two questions for a new checkpoint.
	pollInterval = 200 * time.Millisecond
	// sliceBytes is about how much of a table is fetched at once. The first fetch has firstSlice buckets.
	sliceBytes, firstSlice = 16 << 20, matview.StoreBuckets / 128
	// batchBytes of buckets make one batch.
	batchBytes = 64 << 10
	// patience is how long fetches may fail before the job does.
	patience = 5 * time.Minute
)

// Stream is a materialized table as a changelog. It is a plan.Connector.
type Stream struct{ *Table }

// Scan implements plan.Connector.
func (s Stream) Scan() (*plan.Scan, error) {
	source := func([]plan.Column) (connectors.Source[column.Batch], error) { return fetcher{run: s.follow}, nil }
	return &plan.Scan{Source: source, Lookup: s.lookup, Mirrored: true, MirroredBy: s.Key}, nil
}

// follow sends the input of exec.NewMirror: all buckets, and then those that have changed. It needs no position.
func (s Stream) follow(ctx context.Context, send func(...column.Batch) error) error {
	f := follower{Table: s.Table, send: send, slice: firstSlice, digests: make([][sha256.Size]byte, matview.StoreBuckets)}
	for known := ""; ; {
		began := time.Now()
		_, version, err := s.Collect(ctx, Read{NoRows: true})
		if err == nil && version != known {
			known, err = version, f.round(ctx)
			if err == nil {
				err = send(endOfRound)
			}
		} else if err == nil {
			err = send()
		}
		if err != nil {
			return err
		}
		select {
		case <-time.After(max(pollInterval, min(time.Since(began), time.Minute))): // the leader has other readers too
		case <-ctx.Done():
			return ctx.Err()
		}
	}
}

type follower struct {
	*Table
	send    func(...column.Batch) error
	slice   int                 // buckets of the next fetch
	digests [][sha256.Size]byte // of the buckets as they were sent
}

// round fetches all buckets.
func (f *follower) round(ctx context.Context) error {
	keys := matview.NewStoredKeys(f.Types, f.Key)
	for from := 0; from < matview.StoreBuckets; {
		to := min(from+f.slice, matview.StoreBuckets)
		rows, _, err := f.Collect(ctx, Read{Filter: matview.StoreFilter{Buckets: flow.KeyGroupRange{From: from, To: to}}})
		if err != nil {
			return err
		}
		buckets := make([][]byte, to-from)
		keys.Each(rows, func(key, one []byte) {
			i := flow.KeyGroup(flow.HashBytes(key), matview.StoreBuckets) - from
			buckets[i] = append(buckets[i], one...)
		})
		if err := f.send(f.changed(from, buckets)...); err != nil {
			return err
		}
		from, f.slice = to, min(max(sliceBytes/(1+len(rows)/len(buckets)), 1), matview.StoreBuckets)
	}
	return nil
}

func (f *follower) changed(first int, buckets [][]byte) (batches []column.Batch) {
	size := 0
	for i, rows := range buckets {
		digest := sha256.Sum256(rows)
		if digest == f.digests[first+i] {
			continue
		}
		if batches == nil || size >= batchBytes || batches[len(batches)-1].N == column.BatchRows {
			batches, size = append(batches, column.Batch{Columns: make([]column.Column, 2)}), 0
		}
		b := &batches[len(batches)-1]
		b.Columns[0].Ints, b.Columns[1].Texts = append(b.Columns[0].Ints, int64(first+i)), append(b.Columns[1].Texts, string(rows))
		b.N, size, f.digests[first+i] = b.N+1, size+len(rows), digest
	}
	return batches
}
