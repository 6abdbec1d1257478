// Package overflow keeps the bulk of a large key's state in pages, so that a change of the key does not rewrite all of it.
//
// A state backend encodes, copies and evicts the value of a key as a whole. A Top-N of a whole table has one key, and each checkpoint
// would write the table again. So an operator keeps only what its result needs in the key's own value, and the rest in a Tree: a sorted
// map whose pages are separate entries of keyed state, in the same key group.
//
// store.go has the table of pages and says when a key overflows, tree.go is the B+ tree, merge.go changes many entries at once,
// scan.go reads ranges, and page.go has the format of a page. writer.go collects ascending changes for merge.go. traffic.go, rewrites.go
// and sets.go keep busy keys in memory. ranges.go divides a tree among the sessions or panes of a key.
//
// index.go is a set of keys that arrive in any order. queue.go collects its new keys, and runs.go keeps them in sorted runs while adding
// them to one tree would rewrite most of it.
package overflow
