// Package keyindex maps the keys of Iceberg's equality deletes to their highest sequence number, in bounded memory.
//
// An Index (index.go) starts as a hash table. When that is full, it spills to an external sorter. Sealing then writes
// the sorted keys to pages in a temporary file, and keeps only the first key of each page in memory. So a lookup reads
// at most one page.
package keyindex
