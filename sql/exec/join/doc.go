// Package join has the streaming joins.
//
// # Terms
//
// Side 0 is the left input and side 1 the right. In the code, s is the side of the current row, so 1-s is the other
// side. A partner of a row is a stored row of the other side with the same key. It is a match if the pair also
// satisfies the condition, which is the part of ON that is not an equality of keys.
//
// The stored rows of one side of a key are a rowstore.Bag: a list, in which a row is known by its position. A large bag
// also has indexes, and leaves a tombstone where a row was removed. Each stored row begins with up to two header words:
// TimeWord, from which its expiry follows, and MatchesWord, its number of matches.
//
// # Regular, interval and window joins
//
// These are one symmetric hash join (join.go). Both inputs are partitioned by the join key, and the state of a key
// (state.go) is the rows of both sides. A row that arrives probes the other side, emits a pair for each match
// (matching.go), and is then stored. A retraction emits the retractions of those pairs, and removes the stored row.
// Outer, semi and anti joins also store each row's number of matches, and emit a change when it moves between 0 and 1.
//
// For orders LEFT JOIN payments on one key:
//
//	input          state afterwards              output
//	+I order o     o (0 matches)                 +I (o, NULL)
//	+I payment p   o (1 match)      | p          -D (o, NULL), +I (o, p)
//	-D payment p   o (0 matches)                 -D (o, p), +I (o, NULL)
//
// A regular join keeps rows until they are retracted or their time to live ends. An interval join drops a row when the
// watermark shows that no later row can match it, and emits an unmatched row only then. A window join stores rows
// without probing, and joins them when their window ends. All three kinds of expiry are in expiry.go.
//
// Four optimizations leave the results as they are. probe.go finds the candidates of a hot key through sorted indexes.
// windowjoin.go joins a window that arrives between two checkpoints without keyed state, from the columns of chunks.go.
// prefetch.go overlaps the cache misses of several keys. consolidate.go cancels the changes of equal rows within a batch.
//
// # Large keys
//
// A large side of a key is paged: its rows move to trees of package overflow, so that a change reads and writes only a few pages.
// Partners are still visited in arrival order, so the changelog stays the same, unless opspec.Updates allows a shorter one.
//
//	paging.go        when a side is paged; busy.go exempts those that change quickly
//	large.go         its rows; largeread.go reads them, and largeexpiry.go removes the expired ones
//	largeindex.go    its indexes; largerange.go has those for inequalities and scalar subqueries
//	largematch.go    matching a row against it; largesemi.go avoids counting the matches of EXISTS and IN
//	oldpages.go      the reader of an earlier format
//
// # Temporal and lookup joins
//
// A temporal join (temporal.go) keeps the versions of each key of a table. A probe row waits for the watermark, and is then
// joined with the version that was valid at its event time. Versions that no later row can need are dropped.
// temporalpages.go moves a large key to a tree.
//
// A lookup join (lookup.go) queries an external table for each batch of keys. It has state only if its input has
// retractions, so that a row is retracted with what was found for it. lookup_async.go makes the requests on another
// goroutine, and lookup_retry.go repeats those that found nothing.
//
// observe.go reports retention, traces and pending timers, and statetext.go prints stored state. The invariants of package
// exec apply.
package join
