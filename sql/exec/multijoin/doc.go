// Package multijoin is the multi-way join: a chain of regular inner and left joins as one operator, which stores each input
// row once and no intermediate result. It is a delta join, as in Materialize and differential dataflow.
//
// # State
//
// The inputs form a tree, in which each but the root is joined with its parent. The planner makes the fact table the root, where
// inner joins allow that. The rows of an input are stored in the subtask of one key: that of the join with the parent, or for the
// root that of one child.
//
// Each other key on which the input is joined has an index, in the subtask of that key. An index has a locator of 4 or 8
// bytes for each row, and no columns. For line LEFT JOIN purchase LEFT JOIN product:
//
//	line      rows by line.purchase, and an index by line.product
//	purchase  rows by purchase.id
//	product   rows by product.id
//
// Rows and locators are found by 32 bits of the hash of their key, and the key is compared only when a row is read.
//
// # Rounds
//
// Changes on different keys meet in different subtasks. So the subtasks work in rounds, which give all changes one order. A round
// takes the changes that have arrived at each subtask, and cancels the retractions and insertions of equal rows. Each row
// is then unchanged, retracted or inserted, and state stays as it is until the round ends.
//
// A result is retracted if all its rows were there before the round, and at least one is retracted. It is inserted if all its
// rows are there after the round, and at least one is inserted. The first input with a changed row produces it, in an order
// that has parents before their children. So a changed row of input i is joined with:
//
//   - the unchanged rows of each input before i;
//   - the unchanged rows of each input after i, and its changes of the same sign.
//
// Each change of the result is thus emitted exactly once, and none is undone within the round. A left join needs no match counts.
// Its padding is treated as a row of the right input, which exists for each key that has no other row.
//
// A changed row travels along a path through the tree. Each stage of the path sends the rows so far, called a tuple, to the
// subtask of the next key. The last stage is in the subtask of the last join's key, so the output is partitioned as that of a
// chain of binary joins, and a retraction follows its insertion on the same channel. A round emits all its retractions before
// its first insertion.
//
// The subtasks exchange tuples on a feedback edge, in steps. A step has one message from each subtask to each other one, which also
// says whether the sender has work left. A single subtask sends no messages.
//
// # Waiting rows
//
// In refund JOIN purchase JOIN rate, a changed rate finds all purchases of its currency, although few have a refund. Such a dead end
// costs a visit and has no result. A subtask tolerates a few dead ends for each row that it stores or emits. After that it evicts their
// rows: a purchase leaves its table and its indexes, and waits in the subtask of the key for which it lacks a partner. No path visits it
// there. It is still stored once.
//
// If nearly all inserted rows of an input lack a partner, the later ones wait from the start (sparse.go).
//
// A row waits for one partner, however many it lacks, as a clause of a SAT solver watches one literal. Other partners may come and go at
// no cost. A row whose partners all wait at other keys lacks a partner too, so evictions spread along a chain. Partners that wait at the
// same key count as present, so no two rows wait for each other. A row also waits if it fails a condition together with its only partner.
//
// While any row waits, two phases precede the paths of a round:
//
//   - Withdrawing. A retracted row that is not in its table is removed from the waiting rows. It had no results.
//   - Admitting. Each inserted row announces its keys, which releases the rows that wait for it. Those return to their tables as
//     unchanged rows, and may release others. Released rows are first checked for their other partners, and so are inserted rows where
//     that may pay. A row that lacks one waits at once, and releases nothing.
//
// # Replays
//
// Where opspec.Rewrites applies, changes do not cancel without a trace. A row that is retracted and inserted again counts as both.
// A row that is inserted and retracted again is transient: each of its results is inserted and at once retracted, among the
// round's retractions. The padding of a key is transient if the round replaces all its rows.
//
// # Example
//
// State has the line (1, purchase 7, product 3) and the product (3, "pen"), so the result is (1, NULL, "pen"). One round brings the
// purchase (7, "web"), and changes the product to (3, "ink"). The purchase is the first row of its key, so its padding is retracted:
//
//	start                 path                                                  output
//	-padding of 7         unchanged line 1, then product "pen" (retracted)      -D (1, NULL, "pen")
//	+purchase "web"       unchanged line 1, then product "ink" (inserted)       +I (1, "web", "ink")
//	-product "pen"        index, unchanged line 1, but no unchanged purchase    nothing
//	+product "ink"        the same                                              nothing
//
// # Files
//
// operator.go collects the input, and round.go runs the rounds. changes.go applies a round to state. path.go plans the stages,
// probe.go runs them, and queue.go moves tuples between them. result.go builds the output, and message.go is what travels between
// subtasks. input.go has the state of an input, bucket.go its data structure, and row.go the format of a row. prefetch.go warms the
// cache, and statetext.go prints stored state. side.go says which partners a row needs, waiting.go moves the rows that lack one, and
// rejected.go finds those that fail a condition. expiry.go applies a time to live, inherit.go takes over the rows of an edited
// join, and trace.go follows traced rows.
//
// The invariants of package exec apply, and these:
//
//	I1  A snapshot is taken between two rounds, when no subtask has pending rows. The output before its barrier is therefore
//	    exactly the join of the input before it. That also holds for unaligned checkpoints, whose barriers wait here.
//	I2  The bytes of a stored or pending row are never overwritten, so tuples and results refer to them without a copy.
//	I3  The tuples in memory are bounded, however many results a change has: a stage pauses while a later one is congested.
//	    Waiting rows are released page by page, but a round keeps a few bytes for each key whose rows it releases.
//	I4  While the paths of a round run, a waiting row has no result with any rows from before, during or after the round. So the
//	    output does not depend on which rows wait.
package multijoin
