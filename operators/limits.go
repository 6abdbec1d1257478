package operators

import (
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/state/keyed"
)

// Limits of a channel's batches: whichever is reached first closes a batch. They bound, with the credit, the memory of
// an exchange.
const (
	BatchRecords = keyed.BatchKeys // 1024
	BatchBytes   = 64 << 10
	// minBatchRecords keeps wide records from travelling alone: a batch has room for at least so many.
	minBatchRecords = 16
	// batchBundles is how many Bundles a batch has room for. Each has many rows, outside the batch.
	batchBundles = 64
	// joinedBundles replaces it on an edge with many channels whose Bundles are joined. The room would mostly stay empty there.
	joinedBundles = 16
)

// LargeFrameBytes is from how many bytes of data on a frame is large. Credit counts frames, so it does not bound the memory of such frames.
const LargeFrameBytes = 1 << 20

// LargeFrameShipper is implemented by a Shipper that bounds the bytes of its large frames.
type LargeFrameShipper interface {
	// ShipLarge is Ship for a batch whose encoding has at least so many bytes, and at least LargeFrameBytes. It may wait for consumers.
	ShipLarge(channel int, b flow.Batch, bytes int)
}

// ReleasingShipper is implemented by a Shipper that can say when a consumer is done with a batch. Shipper.Empty says that only when the
// producer needs another one, which an idle producer never does.
type ReleasingShipper interface {
	// ReleaseWith sets a function that is called, on any goroutine, with each batch that Empty may return next. It must precede Ship.
	ReleaseWith(release func(flow.Batch))
}

// Limits of a turn. A firing of a million keys is cut into turns, so that the subtask looks at its mailbox in between.
const (
	// firingBudget is how many results, or entries of a table merged, one call may bring.
	firingBudget = 4096
	// firingCheck is after how many of them the credit of the outputs is looked at. So many are done at least in every
	// call, whatever the credit.
	firingCheck = 64
)
