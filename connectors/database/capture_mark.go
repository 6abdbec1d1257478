package database

import (
	"context"
	"encoding/json"
	"log/slog"
	"strings"

	protocol "github.com/go-mysql-org/go-mysql/mysql"
)

// Mark notes the current end of the server's log, so that a caller can wait until a Capture source has read that far.
//
// The function reached takes the state of the source's split from a checkpoint. It reports whether that state includes
// every transaction that was visible to queries before Mark was called. It eventually reports true even if the captured
// tables are idle. It must not be used if err is not nil.
func Mark(ctx context.Context, c CaptureConfig) (reached func(split []byte) bool, err error) {
	if err := c.check(); err != nil {
		return nil, err
	}
	const what = "find the end of the log"
	var end logPosition
	var flavor string
	r := c.reader()
	r.ctx.Log = slog.New(slog.DiscardHandler)
	if c.Server.isMySQL() {
		f := &binlogFollower{follower: newFollower(r, "", &logPosition{}), selection: r.selections[0]}
		err = c.Server.again(ctx, what, func(ctx context.Context) (err error) {
			end, err = f.mark(ctx)
			return err
		})
		flavor = f.flavor
	} else {
		err = inspect(ctx, r, what, func(ctx context.Context, f *pgFollower) error {
			at, err := f.logEnd(ctx)
			end.LSN = at.Offset
			return err
		})
	}
	return func(split []byte) bool {
		var at logPosition
		return json.Unmarshal(split, &at) == nil && at.includes(&end, flavor)
	}, err
}

// mark returns the current end of the binlog. For MySQL, the field LSN holds the byte offset in the binlog file.
func (f *binlogFollower) mark(ctx context.Context) (p logPosition, _ error) {
	if err := f.connect(); err != nil {
		return p, err
	}
	defer f.pool.Close()
	if err := f.checkServer(ctx); err != nil {
		return p, err
	}
	end, gtids, err := f.end(ctx)
	if err == nil && f.flavor == protocol.MariaDBFlavor {
		gtids, err = f.gtidsAt(ctx, end)
	}
	return logPosition{File: end.File, LSN: end.Offset, GTIDs: gtids, ServerID: f.serverID}, err
}

// includes reports whether p is not before q. flavor is that of MySQL's GTIDs.
func (p *logPosition) includes(q *logPosition, flavor string) bool {
	// Binlog files and offsets are comparable only on the same server, so after a failover the GTIDs decide. For
	// PostgreSQL, both ServerIDs are 0 and the LSNs decide.
	if p.ServerID == q.ServerID && !p.place().before(q.place()) {
		return true
	}
	if p.GTIDs == nil || q.GTIDs == nil {
		return false
	}
	read, err := protocol.ParseGTIDSet(flavor, strings.Join(strings.Fields(*p.GTIDs), ""))
	wanted, err2 := protocol.ParseGTIDSet(flavor, strings.Join(strings.Fields(*q.GTIDs), ""))
	return err == nil && err2 == nil && read.Contain(wanted)
}
