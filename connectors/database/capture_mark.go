package database

import (
	"context"
	"encoding/json"
	"log/slog"
	"strings"

	protocol "github.com/go-mysql-org/go-mysql/mysql"
)

// Mark notes the present end of the server's log. reached reports whether the state of Capture's split, from a checkpoint, has every
// transaction that queries have seen before the call. It becomes true also if the captured tables are idle.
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
