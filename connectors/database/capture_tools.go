package database

import (
	"cmp"
	"context"
	"encoding/json"

	"github.com/weirstream/weir/connectors/internal/capture"
	"github.com/weirstream/weir/connectors/internal/capture/postgres"
	"github.com/weirstream/weir/connectors/internal/dbserver"
)

// DescribeCapture checks the server, the user's privileges and the selected tables. It changes nothing on the server.
// Its error says that the configuration is invalid, or that the server could not be asked.
func DescribeCapture(ctx context.Context, c CaptureConfig) (plan CapturePlan, err error) {
	if err := c.check(); err != nil {
		return plan, err
	}
	return c.Server.backend().Describe(ctx, c.reader())
}

// Mark notes the current end of the server's log, so that a caller can wait until a Capture source has read that far.
//
// The function reached takes the state of the source's split from a checkpoint. It reports whether that state includes
// every transaction that was visible to queries before Mark was called. It eventually reports true even if the captured
// tables are idle. It must not be used if err is not nil.
func Mark(ctx context.Context, c CaptureConfig) (reached func(split []byte) bool, err error) {
	if err := c.check(); err != nil {
		return nil, err
	}
	includes, err := c.Server.backend().Mark(ctx, c.reader())
	return func(split []byte) bool {
		var at capture.Position
		return json.Unmarshal(split, &at) == nil && includes(&at)
	}, err
}

// DropSlot drops the replication slot and the publication of a job that has ended, so that PostgreSQL no longer retains its
// log for them. An empty publication is that of the slot's name. It is no error if they are gone.
//
// It drops only what a job has created, or what has a name that starts with weir_. notice names the rest, with the
// statements that drop it.
func DropSlot(ctx context.Context, server Server, slot, publication string) (notice string, err error) {
	return postgres.DropOwnSlot(ctx, &capture.Reader{Server: dbserver.Server(server), Slot: slot, Publication: cmp.Or(publication, slot)})
}

// DropCapture cleans up after a Capture of PostgreSQL that has ended for good. It drops the replication slot, whoever has created it, and
// drops the publication only if a job has created it. It fails if the slot is being read. report has one line for the slot and one for
// the publication, even if they were already gone or were kept.
func DropCapture(ctx context.Context, c CaptureConfig) (report []string, err error) {
	if c.Server.endpoint().IsMySQL() || c.SnapshotOnly {
		return nil, nil
	} else if !slotName.MatchString(c.Slot) {
		return nil, errSlotName(c.Slot)
	}
	return postgres.DropAnySlot(ctx, c.reader())
}

// ReadRows reads one table as it is now, and passes an EventSchema and then an EventRead for each row to emit. The values have the
// form that Capture gives them. It uses no slot or log, but honours c.Reads and the column lists of the publication.
//
// With keys, it reads only the rows that have one of them, each in the order of TableSchema.Key. Otherwise it reads all rows. A table
// with a key is read in short queries, which need not be consistent with each other.
func ReadRows(ctx context.Context, c CaptureConfig, table TableName, keys [][]string, emit func(*Event) error) error {
	c = CaptureConfig{
		Server: c.Server, Publication: cmp.Or(c.Publication, c.Slot), Reads: c.Reads, Tables: []TableName{table}, SnapshotOnly: true,
	}
	if err := c.check(); err != nil {
		return err
	}
	return c.reader().ReadRows(ctx, table, keys, emit)
}
