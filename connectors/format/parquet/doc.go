// Package parquet reads and writes Parquet files for package files. Programs use files.Parquet and files.ParquetSink.
//
// A [File] fills structs column by column, and reads only the columns that the struct has fields for. It understands the list layouts
// of old and new writers, and timestamps in any unit, including INT96.
//
// A file consists of row groups, which have a chunk of pages for each column. A reader decodes the pages of each wanted
// column, converts the values, and assembles nested ones from their leaf columns. For SQL it decodes flat columns
// straight into batches. [Writer] writes structs, [RowWriter] writes SQL rows, and [IDWriter] writes columns with the
// field ids that Iceberg needs.
//
// Read in this order: file.go, column.go, pages.go, value.go, temporal.go, decimal.go, nested.go, mismatch.go, statistics.go, write.go,
// rows.go (rows of SQL), vector.go with flatpages.go, hybrid.go and convert.go (columns of SQL), fieldids.go with groupwriter.go,
// chunkwriter.go and zstd.go (for table formats). A File or a Writer is for one goroutine at a time, and starts none.
package parquet
