package capture

import (
	"errors"
	"slices"
	"time"

	"github.com/weirstream/weir/connectors/internal/dbserver"
	columnar "github.com/weirstream/weir/sql/column"
)

// Options configure the capture of whole tables with their schemas. database.CaptureConfig documents the fields.
type Options struct {
	// These say what is read.
	Tables []TableName
	Filter func(TableName) bool
	Reads  func(*TableSchema) []bool

	// These say how it is read.
	Publish                              PublishMode
	RenewsSlot, StopsTables, Interleaves bool
	LostAdvice                           string
	Recopies                             func() []Recopy

	// These describe the consumer.
	IgnoresTruncate, Overwrites, Log, Origins bool
	Merges                                    func(a, b TableName) bool
	NeedsOldRows                              func(*TableSchema) bool
}

// SnapshotConfig says how the existing rows are read. A restored job may have other values.
type SnapshotConfig struct {
	// Readers is the number of connections that read chunks of one table side by side. The default is 1.
	Readers int
	// ChunkRows is the most rows that one query reads; fewer if they are large. The default is 8,192.
	ChunkRows int
	// RowsPerSecond and BytesPerSecond limit all readers together, and count the text of the values. 0 means no limit.
	RowsPerSecond, BytesPerSecond int
	// Batches returns a builder for one reader of a table, or nil to have an event for each row. It may itself be nil. Any goroutine
	// may call it.
	Batches func(*TableSchema) BatchBuilder
}

// BatchBuilder converts the rows of a snapshot on their reader's goroutine.
type BatchBuilder interface {
	// Add adds a row in the form of Event.Values, with nil for NULL. It must not keep the memory. If it reports false, it has added
	// nothing, and the row becomes an event of its own.
	Add(values [][]byte) bool
	// Take returns the rows that were added since the last call.
	Take() *columnar.Batch
}

var ErrNothingSelected = errors.New("no table is selected: check the names or the filter, and the database")

// Missing returns an error for each listed table that was not found.
func (c *Options) Missing(found []QualifiedName) (all []error) {
	for _, name := range c.Tables {
		if !slices.Contains(found, QualifiedName(name)) {
			all = append(all, ErrMissingTable(QualifiedName(name).String()))
		}
	}
	return all
}

// BinlogStart is a position in the binary log: a set of GTIDs, a file and an offset, or a time.
type BinlogStart struct {
	// GTIDs lists the transactions to skip, in the server's notation.
	GTIDs  string
	File   string
	Offset uint32
	// Time selects the first transaction of its second or a later one. time.Unix(0, 0) is the oldest that the server has.
	Time time.Time
}

func CheckStart(s BinlogStart, server *dbserver.Server) error {
	switch {
	case s == BinlogStart{}:
	case !server.IsMySQL():
		return errors.New("database: Start is a position in the binary log of MySQL; PostgreSQL starts at its replication slot")
	case (s.GTIDs == "" && s.File == "") == s.Time.IsZero():
		return errors.New("database: a start position needs a set of GTIDs, or a file with its offset, or else a time")
	}
	return nil
}

// Unused returns the indexes of the columns that the consumer does not read.
func (c *Options) Unused(s *TableSchema) (all []int) {
	if c.Reads == nil {
		return nil
	}
	for i, read := range c.Reads(s) {
		if !read && !slices.Contains(s.Key, i) {
			all = append(all, i)
		}
	}
	return all
}

// PublishMode says whether Capture may create and alter the publication of PostgreSQL.
type PublishMode uint8

const (
	// PublishOwn creates a missing publication, and adds tables to it only if it has the slot's name.
	PublishOwn PublishMode = iota
	// PublishNever uses the publication as it is.
	PublishNever
	// PublishAlways creates a missing publication, and adds tables to it whatever its name is.
	PublishAlways
)

func SnapshotNumbers(c *SnapshotConfig) [4]int {
	return [4]int{c.Readers, c.ChunkRows, c.RowsPerSecond, c.BytesPerSecond}
}

func CheckSnapshot(c *SnapshotConfig) error {
	if numbers := SnapshotNumbers(c); slices.Min(numbers[:]) < 0 {
		return errors.New("database: the numbers of SnapshotConfig cannot be negative")
	}
	return nil
}
