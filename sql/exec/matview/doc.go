// Package matview stores the rows of a materialized table as keyed state, and reads them from checkpoints.
//
// store.go is the table's sink. With a primary key, the state maps each key to its packed row. Without one, the whole row is
// the key, and the value counts its copies:
//
//	input      state afterwards
//	+I (a)     (a): 1 copy
//	+I (a)     (a): 2 copies
//	-D (a)     (a): 1 copy
//
// Queries do not call the operator. They read its entries from the last completed checkpoint, and rows.go decodes and filters
// them. prune.go drops unused columns, columns.go packs the rows of a scan, and batches.go turns the result into batches.
//
// publish.go passes the table's changes to other tables of the same job, and backfill.go fills those that are new. merge.go
// nets the changes of a key between two barriers. narrow.go serves readers that know the table from before a column was added.
// truncate.go empties the copy of a captured table.
//
// tracker.go derives two more structures from the rows, which are stored in pages (pages.go). The change log has the recent
// changes, for subscriptions and mirrors: changelog.go writes it, and changereader.go reads it from a checkpoint. An index
// (index.go) is a B+ tree (btree.go) in each subtask, and indexscan.go merges those. indexbuild.go builds a new one.
//
// The log chains its pages by a digest, and takes a new digest whenever it has missed changes. A position is a
// checkpoint's number and the sum of the subtasks' digests. A reader finds each subtask's first page after that
// checkpoint, and adds up the digests before those pages. That one comparison detects expiry, overflow, a rescale, a
// new query, and a history that a restored backup has undone.
//
// mirror.go lets another job follow the table. The table's keys are divided into buckets by hash. The mirror receives all
// rows of a bucket, emits how they differ from the copy in its state, and replaces that copy. So a bucket may be sent
// twice, or skip versions. Once it has all buckets, it gets only the rows that the change log names.
//
// A form (rowdata.Form) lists the physical types of some columns, and a packed row is their values encoded as one
// string. A parameter named rows of type []int32 selects rows of a batch by index. A packed row starts with one null
// bit for each column, and then has a cell, the encoded value, for each column that is not null.
//
// observe.go reports retention, and trace.go follows traced rows. The invariants of package exec apply.
package matview
