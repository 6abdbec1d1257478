package binlog

import (
	"context"
	"strings"

	protocol "github.com/go-mysql-org/go-mysql/mysql"

	"github.com/weirstream/weir/connectors/internal/capture"
)

// Mark implements capture.Backend.
func (Backend) Mark(ctx context.Context, r *capture.Reader) (func(*capture.Position) bool, error) {
	var end capture.Position
	f := &follower{Follower: r.Inspector(), Selection: r.Selections[0]}
	err := r.Server.Retry(ctx, "find the end of the log", func(ctx context.Context) (err error) {
		end, err = f.mark(ctx)
		return err
	})
	return func(at *capture.Position) bool { return includes(at, &end, f.flavor) }, err
}

// mark returns the current end of the binlog. For MySQL, the field LSN holds the byte offset in the binlog file.
func (f *follower) mark(ctx context.Context) (p capture.Position, _ error) {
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
	return capture.Position{File: end.File, LSN: end.Offset, GTIDs: gtids, ServerID: f.serverID}, err
}

// includes reports whether the position p has reached q. flavor says whether their GTIDs are those of MySQL or of MariaDB.
func includes(p *capture.Position, q *capture.Position, flavor string) bool {
	// Binlog files and offsets are comparable only on the same server, so after a failover the GTIDs decide.
	if p.ServerID == q.ServerID && !p.Place().Before(q.Place()) {
		return true
	}
	if p.GTIDs == nil || q.GTIDs == nil {
		return false
	}
	read, err := protocol.ParseGTIDSet(flavor, strings.Join(strings.Fields(*p.GTIDs), ""))
	wanted, err2 := protocol.ParseGTIDSet(flavor, strings.Join(strings.Fields(*q.GTIDs), ""))
	return err == nil && err2 == nil && read.Contain(wanted)
}
