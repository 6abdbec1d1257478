package materialized

import (
	"context"
	"crypto/sha256"
	"errors"
	"maps"
	"slices"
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
	// patchBytes of changes are held in memory. With more, the table is fetched again.
	patchBytes = 64 << 20
	// batchBytes of buckets make one batch.
	batchBytes = 64 << 10
	// patience is how long fetches may fail before the job does.
	patience = 5 * time.Minute
)

// Stream is a materialized table as a changelog. It is a plan.Connector.
type Stream struct{ *Table }

// Scan implements plan.Connector.
func (s Stream) Scan() (*plan.Scan, error) {
	source := func([]plan.Column) (connectors.Source[column.Batch], error) { return s.source(), nil }
	return &plan.Scan{Source: source, Lookup: s.lookup, Mirrored: true, MirroredBy: s.Key}, nil
}

func (s Stream) source() fetcher {
	stalled := new(stall)
	run := func(ctx context.Context, send func(...column.Batch) error) error { return s.follow(ctx, send, stalled) }
	return fetcher{run: run, stalled: stalled}
}

// follow sends the input of matview.NewMirror: all buckets, and then patches from the change log. After a gap in that, it
// fetches all buckets again. The mirror compares them with its state, so the source stores no position.
func (s Stream) follow(ctx context.Context, send func(...column.Batch) error, stalled *stall) error {
	f := follower{Table: s.Table, send: send, waiting: stalled.set, slice: firstSlice}
	f.digests = make([][sha256.Size]byte, matview.StoreBuckets)
	for {
		began := time.Now()
		if err := f.advance(ctx); err != nil {
			if ctx.Err() == nil {
				stalled.set(err.Error())
			}
			return err
		}
		stalled.set("")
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
	waiting func(why string)
	slice   int                 // buckets of the next fetch
	digests [][sha256.Size]byte // of the buckets as they were sent; zero after a patch

	version, position string // the mirror has at least the changes up to there
}

// advance sends what has changed up to the latest checkpoint.
func (f *follower) advance(ctx context.Context) error {
	log := &LogRead{After: f.position}
	changes, version, err := f.collectUpTo(ctx, Read{NoRows: true, Log: log, Waiting: f.waiting}, patchBytes)
	if errors.Is(err, errTooLarge) {
		f.position = ""
		return nil
	} else if err != nil {
		return err
	}
	known := version == f.version
	f.version, f.position = version, log.Position
	if known || log.After != "" && log.Position != "" && !log.Gap {
		return f.patch(changes, log.Traces)
	}
	// The slices may be newer than the position. The next patches end at a checkpoint that is at least as new (I3).
	if err := f.round(ctx); err != nil {
		return err
	}
	return f.send(endOfRound)
}

// patch sends changes. Those of a traced key are in a batch of their own, with a traceColumn.
func (f *follower) patch(changes []byte, traces string) error {
	traced, rest := matview.NewStoredKeys(f.Types, f.Key).CutTraced(changes, traces)
	all := f.patches(rest)
	for _, parent := range slices.Sorted(maps.Keys(traced)) {
		for _, b := range f.patches(traced[parent]) {
			b.Columns = append(b.Columns, column.Column{Texts: []string{parent}})
			all = append(all, b)
		}
	}
	return f.send(all...)
}

func (f *follower) patches(changes []byte) []column.Batch {
	var out bucketBatches
	patches := matview.NewStoredKeys(f.Types, f.Key).Patches(changes)
	for _, bucket := range slices.Sorted(maps.Keys(patches)) {
		out.add(bucket, patches[bucket])
		f.digests[bucket] = [sha256.Size]byte{}
	}
	return out.all
}

// round fetches all buckets.
func (f *follower) round(ctx context.Context) error {
	keys := matview.NewStoredKeys(f.Types, f.Key)
	for from := 0; from < matview.StoreBuckets; {
		to := min(from+f.slice, matview.StoreBuckets)
		filter := matview.StoreFilter{Buckets: flow.KeyGroupRange{From: from, To: to}}
		rows, _, err := f.Collect(ctx, Read{Filter: filter, Waiting: f.waiting})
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

func (f *follower) changed(first int, buckets [][]byte) []column.Batch {
	var out bucketBatches
	for i, rows := range buckets {
		if digest := sha256.Sum256(rows); digest != f.digests[first+i] {
			out.add(first+i, rows)
			f.digests[first+i] = digest
		}
	}
	return out.all
}

// bucketBatches collects the input of a mirror.
type bucketBatches struct {
	all  []column.Batch
	size int // of the last one
}

func (o *bucketBatches) add(bucket int, rows []byte) {
	if o.all == nil || o.size >= batchBytes || o.all[len(o.all)-1].N == column.BatchRows {
		o.all, o.size = append(o.all, column.Batch{Columns: make([]column.Column, 2)}), 0
	}
	b := &o.all[len(o.all)-1]
	b.Columns[0].Ints, b.Columns[1].Texts = append(b.Columns[0].Ints, int64(bucket)), append(b.Columns[1].Texts, string(rows))
	b.N, o.size = b.N+1, o.size+len(rows)
}
