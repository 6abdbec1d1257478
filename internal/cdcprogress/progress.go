package cdcprogress

import "encoding/json"

// Progress describes the output of a source up to one checkpoint.
type Progress struct {
	// Filling says that a snapshot is still to be read, or that the log has not been replayed to the end of one. The
	// source requests a checkpoint when that is over.
	Filling bool `json:"filling,omitempty"`
	// Backlog says that no change is read before a snapshot has ended.
	Backlog bool `json:"backlog,omitempty"`
	// InTransaction says that the checkpoint has a part of a transaction that was too large to wait for. The source
	// requests a checkpoint at its end.
	InTransaction bool `json:"inTransaction,omitempty"`
	// Pending names the tables whose snapshots are not read to their end, as schema.table. The first is being read.
	Pending []string `json:"pending,omitempty"`
	// Rows counts the rows that snapshots have read since the source was last complete. EstimatedRows is the server's
	// estimate of their total, or 0.
	Rows          int64 `json:"rows,omitempty"`
	EstimatedRows int64 `json:"estimatedRows,omitempty"`
	// LSN is the position in PostgreSQL's log before which all commits were emitted.
	LSN uint64 `json:"lsn,omitempty"`
	// Committed is the commit time of the last transaction that was emitted, in milliseconds since 1970; 0 for none.
	Committed int64 `json:"committed,omitempty"`
	// Lag is the time in milliseconds from that commit to the first checkpoint that had it.
	Lag int64 `json:"lag,omitempty"`
	// Members has the IDs of the tables of a shared source that a restored job continues to read.
	Members []string `json:"members,omitempty"`
	// Stalled is the error after which the source is trying to connect again. It is empty while the source is connected.
	Stalled string `json:"stalled,omitempty"`

	// Tables has the tables of database.Capture, in the order of their names.
	Tables []Table `json:"tables,omitempty"`
	// Warnings name the tables of which the log can lack changes.
	Warnings []string `json:"warnings,omitempty"`
	// Recopies has the IDs of the requests to copy a table again that the source has taken up. None is taken up twice.
	Recopies []string `json:"recopies,omitempty"`
	// Unfit has the tables that database.Capture selects, and cannot capture at present. They are not among Tables.
	Unfit []Unfit `json:"unfit,omitempty"`
}

// Unfit says why a table is not captured, and since when, in milliseconds since 1970.
type Unfit struct {
	Schema string `json:"schema"`
	Name   string `json:"name"`
	Reason string `json:"reason"`
	Since  int64  `json:"since,omitempty"`
}

// Phase says what a source is doing with a table.
type Phase string

// The phases, in their order. A table that is copied again returns to Waiting.
const (
	// Waiting precedes the first row of a snapshot.
	Waiting Phase = "waiting"
	// Copying lasts until the last row of the snapshot.
	Copying Phase = "copying"
	// CatchingUp lasts until all snapshots are read, and the log is replayed to their end.
	CatchingUp Phase = "catching-up"
	// Following is the phase of a table whose rows are a state that it had in the database.
	Following Phase = "following"
	// Copied ends a table of a source that reads only snapshots.
	Copied Phase = "copied"
)

// Table describes the output for one table. Times are in milliseconds since 1970, and 0 for never.
type Table struct {
	// ID is that of database.TableSchema. In MySQL, Schema is the database.
	ID     uint64 `json:"id"`
	Schema string `json:"schema"`
	Name   string `json:"name"`
	Phase  Phase  `json:"phase"`
	// Rows counts the rows of the newest snapshot. EstimatedRows is the server's estimate of their total, or 0. It may be too low.
	Rows          int64 `json:"rows,omitempty"`
	EstimatedRows int64 `json:"estimatedRows,omitempty"`
	// Changes counts the inserts, updates and deletes. The last of them was committed at Changed, and emitted Lag milliseconds later.
	Changes int64 `json:"changes,omitempty"`
	Changed int64 `json:"changed,omitempty"`
	Lag     int64 `json:"lag,omitempty"`
	// SchemaChange words the last change of the table's definition, as in "added column note". It was emitted at SchemaChanged.
	SchemaChange  string `json:"schemaChange,omitempty"`
	SchemaChanged int64  `json:"schemaChanged,omitempty"`
}

// Complete reports whether the output is the state of the database after one of its transactions.
func (p Progress) Complete() bool { return !p.Filling && !p.InTransaction }

// State is embedded in the JSON state of a split.
type State struct {
	Progress *Progress `json:"cdcProgress,omitempty"`
}

// Of reads the progress from the state of a split, which may be one that no reader has opened yet. It reports false for
// the splits of other sources, and for those of earlier releases.
func Of(state []byte) (Progress, bool) {
	var s State
	if json.Unmarshal(state, &s) != nil || s.Progress == nil {
		return Progress{}, false
	}
	return *s.Progress, true
}
