// Package rowstore keeps the rows of one key in memory, for joins, Top-N, sessions, OVER and patterns.
//
// A Layout (layout.go) stores the numbers of a row as 64-bit words and its strings by reference, so no string is copied. A
// List is such rows side by side. listpool.go reuses the memory of lists, output.go turns rows into batches, and compare.go
// orders them.
//
// A Bag (bag.go) is a multiset of rows. It is a plain list while it is small. For a hot key it adds a hash index and sorted
// indexes (bagorder.go), so that each operation takes logarithmic time. Indexes are derived data, and are never stored.
//
// sequence.go is the counted B-tree of those indexes. sortbuffer.go holds rows that wait for a watermark.
//
// The words of a row are, in this order: the operator's own words (such as TimeWord and MatchesWord), the null bitmap from
// Layout.NullWord on, and the numeric columns. The position of a row is its index in its List. A row that was removed from an
// indexed Bag stays in the list as a tombstone, and all other rows are live. A rowdata.Form lists the physical type of each
// column: Ints, Floats or Texts.
//
// The subtask's goroutine owns all values. Reading modifies none, so a snapshot may be encoded on another goroutine.
package rowstore
