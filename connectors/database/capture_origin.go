package database

import (
	"fmt"
	"strings"
)

// Origin says where the log has a change. A change that is emitted again from the same server has the same Origin.
type Origin struct {
	// Position is the LSN of the change in PostgreSQL, and the offset of its transaction in File in MySQL. In MongoDB it is the cluster
	// time, with the seconds in the upper half.
	Position uint64
	// Transaction is equal for the changes of one transaction. It is empty for a change of MongoDB outside of one.
	Transaction string
	// Number is the ID of PostgreSQL's transaction, or the txnNumber of MongoDB's, whose Session is the lsid as Extended JSON.
	Number  int64
	Session string

	// These are for MySQL. Row counts the transaction's earlier changes of the table. GTID is empty if the transaction has none.
	File     string
	Row      int
	ServerID uint32
	GTID     string
}

// origin describes the current message.
func (f *pgFollower) origin(*rowOrigin) *Origin {
	return &Origin{Position: f.change, Number: int64(f.xid), Transaction: fmt.Sprintf("%d:%d", f.xid, f.commit)}
}

// origin describes the row that countRow has last counted.
func (f *binlogFollower) origin(of *rowOrigin) *Origin {
	start := f.gate.start
	o := &Origin{File: start.File, Position: start.Offset, Row: f.txn.counted[of.schema.ID] - 1, ServerID: f.serverID, GTID: f.txn.gtid()}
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
