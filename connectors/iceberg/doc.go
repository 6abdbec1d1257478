// Package iceberg reads and writes Apache Iceberg tables in a REST, Hadoop, Hive, JDBC or Glue catalog.
//
// [Source] reads a snapshot, or follows new appends. [Sink] appends or upserts exactly once. [RowSource] and [RowSink] do the same
// for SQL's batches of rows. Data files are Parquet. Format versions 1 to 3 are read and written, except for the new types and
// the default values of version 3. [WriteTables] copies many tables for package pipeline, and [IndexedSink] writes one for SQL.
//
// A catalog points to the current metadata file of a table. That file lists snapshots, a snapshot lists manifests, and
// a manifest lists files of rows or of deletes. A commit writes new files, and then moves the catalog's pointer
// atomically.
//
// A source's enumerator divides the data files of a snapshot into splits. Readers read those, and drop the deleted
// rows. A sink's writers close their files at each barrier, and the committer adds them to the table when the
// checkpoint has completed.
//
// The indexed sinks delete a row by its position in its file, and have three stages:
//
//	distributor or router ──> indexed writers ──> gatherer and committer
//
// The first stage sends each row to the writer of its key. A writer has the location of each key's row in keyed state.
// The gatherer merges the results of all writers into one commit for each table. Maintenance compacts files and expires
// snapshots.
//
// Reading order:
//
//   - The table format: schema.go, evolution.go, convert.go, values.go, partition.go, metadata.go, manifest.go.
//   - Catalogs: catalog.go, rest.go, aws.go, hadoop.go, metastore.go, edit.go, columns.go, storage.go.
//   - Reading: source.go, plan.go, prune.go, eventtime.go, reader.go, datafile.go, deletes.go, positions.go.
//     Package internal/keyindex holds the keys of equality deletes.
//   - Writing: sink.go, writer.go, output.go, commit.go, history.go, snapshot.go, overwrite.go, staging.go, vectors.go.
//   - Writing with an index of keys: tables.go, distributor.go and target.go (many tables), router.go (one table), dealer.go,
//     indexedwriter.go, indexedtable.go, index.go and unindexed.go (the index), gather.go, copy.go, resolve.go, keyless.go and alter.go
//     (commits), adopt.go, tally.go, pace.go, forbidden.go, diagnosis.go, faults.go, pool.go, readback.go.
//   - Maintenance: maintenance.go, rewrite.go, replace.go, expire.go, retention.go.
//   - Go types: typed.go.
//
// Invariants:
//
//	I1  A committable becomes one snapshot, whose summary has the committable's id. Each attempt to commit first establishes that the
//	    snapshot that it builds on lacks the committable, and succeeds only if that snapshot is still the branch's head.
//	I2  An equality delete spares the rows of its own snapshot. So a row that is replaced within a committable gets a position delete,
//	    and two committables never share a snapshot.
//	I3  Columns of files are found by field id, never by their present name.
//	I4  Files are planned and sealed by the schema that is current then. A job's column is the field that has its name, or else the
//	    field that it was before.
//	I5  A rewrite changes no row. Its data files keep the sequence number of the snapshot that it has read, so later equality deletes
//	    apply to them. It is given up if anything else has happened to the files that it replaces.
//	I6  A file is deleted only by the writer that has made it and knows that the catalog lacks it, or because a
//	    snapshot that this package has expired refers to it and no other snapshot does. No directory is listed
//	    to find such files.
//	I7  A series is the indexed writers of one attempt. A writer's index has the location of each of its keys, among the rows that were
//	    live at its mark and the rows in the files of its series. The mark moves only before a table's first row of a checkpoint.
//	I8  The commit of indexed writers scans the files that others have added since their marks, and deletes the rows whose keys it
//	    replaces. So a compaction at any time costs a scan, and never a delete.
//	I9  Indexed writers begin a new commit at each schema change. The change is committed directly before it, and only then.
//	I10 From format version 3 on, a data file has at most one deletion vector, which has all its deleted positions. Writers always write
//	    position delete files, and the commit merges them into the vectors of the snapshot that it builds on.
//	I11 The rows of an overwrite, or of a new copy of a table, stay in checkpoints as steps until the last has come. The steps are
//	    committed to a private table, whose files and schema then replace those of the real one in one commit.
//	I12 A fault ends an epoch of a pipeline's table. No commit of that epoch is begun afterwards, and a checkpoint that lacks one has the
//	    fault. The distributor stops the table's sources at its next barrier, and the next epoch begins with a new copy.
package iceberg
