package binlog

import (
	"fmt"
	"strings"

	"github.com/weirstream/weir/connectors/internal/capture"
)

// origin describes the row that countRow has last counted.
func (f *follower) origin(of *capture.RowOrigin) *capture.Origin {
	start := f.gate.start
	o := &capture.Origin{
		File: start.File, Position: start.Offset, Row: f.txn.counted[of.Definition.ID] - 1, ServerID: f.serverID, GTID: f.txn.gtid(),
	}
	o.Transaction = o.GTID
	if o.GTID == "" {
		o.Transaction = fmt.Sprintf("file=%s,pos=%d", start.File, start.Offset)
	}
	return o
}

// gtid returns the GTID as the server prints it, or nothing if there is none.
func (t *binlogTransaction) gtid() string {
	if t.mysql == nil {
		return t.name()
	} else if t.anonymous {
		return ""
	}
	id := t.mysql.SID
	source := fmt.Sprintf("%x-%x-%x-%x-%x:%s", id[:4], id[4:6], id[6:8], id[8:10], id[10:], t.mysql.Tag)
	return fmt.Sprint(strings.TrimSuffix(source, ":"), ":", t.mysql.GNO)
}
