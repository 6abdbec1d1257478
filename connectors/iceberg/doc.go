// Package iceberg reads and writes Apache Iceberg tables in a REST or Hadoop catalog.
//
// [Source] reads a snapshot, or follows new appends. [Sink] appends or upserts exactly once. [RowSource] and [RowSink] do the same
// for SQL's batches of rows. Data files are Parquet. Format versions 1 and 2 are read and written; version 3 is read unless the
// query needs one of its new features.
//
// The package implements the table specification on Weir's own Parquet and Avro code.
//
// Reading order:
//
//   - The table format: schema.go, convert.go, values.go, partition.go, metadata.go, manifest.go.
//   - Catalogs: catalog.go, rest.go, hadoop.go, storage.go.
//   - Reading: source.go, plan.go, prune.go, reader.go, datafile.go, deletes.go.
//   - Writing: sink.go, writer.go, output.go, commit.go, snapshot.go.
//   - Go types: typed.go.
//
// Invariants:
//
//	I1  A committable becomes one snapshot, whose summary has the committable's id. Each attempt to commit first looks for that id
//	    among the ancestors of the snapshot that it builds on, and succeeds only if that snapshot is still the branch's head.
//	I2  An equality delete spares the rows of its own snapshot. So a row that is replaced within a committable gets a position delete,
//	    and two committables never share a snapshot.
//	I3  Columns of files are found by field id, never by their present name.
package iceberg
