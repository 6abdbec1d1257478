// Package files provides sources and sinks for files on a disk or in a bucket: text lines, JSON, CSV, Avro, Parquet and
// Protobuf. The sinks write exactly once. Start with [Lines], [JSON] or [CSV] to read, and with [JSONSink] to write.
//
// # Reading
//
// A plain file of lines is divided into byte ranges, which are read in parallel. Other text files are one split each:
// CSV, JSON with values that span lines, compressed files, and files in an encoding other than UTF-8. Offsets count
// bytes of the decompressed text in UTF-8. After a restore, a compressed file is decompressed again from its start up
// to the saved position. Lines of a split that starts in the middle of a file have no line numbers (they are 0).
//
// A file is read up to the size that it had when it was discovered. It may grow while a job reads it, but must not
// change otherwise: a split remembers the file's first and last bytes, and the job fails if they differ.
//
// A line that exceeds the length limit is rejected, and reading continues with the next line. The same holds for a CSV
// record. If an oversized CSV record contains line endings, a closing quote is assumed to be missing, and reading
// continues after its first line.
//
// # Writing
//
// A writer writes to a hidden temporary file, called a part. When the part is old or large enough, it is finished:
// flushed, fsynced and closed. The next Prepare returns it as a committable, and the commit gives it its final name. A
// part that is open at a barrier is also flushed and fsynced, and its length is saved in the writer's state. In a
// bucket the hidden file is a multipart upload, and the state holds the bytes of an open part (see filesystem.Stager).
//
// Restoring a checkpoint older than the latest completed one cannot undo what newer checkpoints have made visible. The
// records between the two are written again.
//
// # Reading the source
//
// For sources, read source.go (the constructors), find.go and enumerator.go (files and splits), watch.go and rotated.go
// (files that grow, are renamed or are truncated), missing.go (files that vanish), reader.go (Poll), and
// input.go (an open file, and change detection). hold.go holds the watermark back for unread row groups.
// Package framing cuts bytes into records, and package format decodes them. For sinks, read sink.go, writer.go,
// restore.go, committer.go, overwrite.go, cleanup.go, folders.go, marker.go and part.go (names and states). wire.go and
// watchstate.go have the checkpoint formats, and place.go finds the file system of a path.
//
// The job master calls the enumerator, subtasks call readers and writers, and a helper goroutine of the subtask calls
// the committer. A Poll reads at most maxPollBytes. On a disk, writes go to the page cache, with one fsync per part and
// checkpoint. With a bucket, the subtask waits for each request. The package starts goroutines only to sync several
// parts at once.
//
// Invariants:
//
//	I1  A split owns the lines that start in its range. A line that extends past the range is read to its end, and
//	    the next split skips to the next line ending. To see whether a line starts at its first byte, a split starts
//	    reading one byte earlier. So every line belongs to exactly one split, wherever the file is cut. The records,
//	    offsets and rejects of a split do not depend on how reading is divided into Polls and restores.
//	I2  A writer numbers its parts from 0 in the order in which it opens them, across all folders. At a Snapshot,
//	    which follows a Prepare, the parts before number n are prepared or open, and those from n on do not exist.
//	    A part's temporary and final names consist of (run, operator, subtask, attempt, n). No two writers share the
//	    first four, because a run never reuses an attempt number. So names need no counter that survives restores,
//	    rescaling or resubmission, and two parts never compete for a final name.
//	I3  A final name is created by link, which never replaces a file, and only after the part was fsynced. A repeated
//	    commit finds the temporary name linked to the same file or gone, and the final file with the prepared length.
//	    If both are gone, that is an error for a part of this attempt. For a part of an earlier attempt it means that
//	    the commit happened before the restore and the user has moved the file. In a bucket it is always an error,
//	    because servers abort old uploads on their own.
//	I4  A temporary part is written only by the writer in its name, and never after a restore: the new attempt copies
//	    the checkpointed bytes into a part of its own. A zombie that keeps appending to the old part is harmless.
//	    After the parallelism was reduced, each of several states is copied into its own part.
//	I5  A temporary part is needed as long as a restorable checkpoint has it as open or as a committable. Let the
//	    restored state be (subtask s, attempt a, number n). Parts (s, a, <n) are either committables, which only a
//	    commit removes, or open. An open part is copied, and discarded by a commit once an earlier completed
//	    checkpoint no longer refers to it either; if the job fails earlier, the next attempt carries the discard in
//	    its state. Parts (s, a, ≥n), and all parts of s from attempts between a and the current one, were created
//	    after the checkpoint. No restorable state knows them, so they are removed as soon as the state is read. The
//	    same applies to subtasks that the checkpoint does not have, and to all earlier attempts if no checkpoint was
//	    restored or the checkpoint belongs to another run.
//	I6  A writer never removes files of another run or operator. On a disk, the hidden parts of a cancelled run stay,
//	    because a savepoint may refer to them; once none does, ".part-<run>-*" can be removed manually. In a bucket
//	    only committables need their uploads, so the others are aborted when the run ends (connectors.CleanUp).
//	I7  A marker is written after all parts of its folder. A writer finishes the parts of the folders that are due,
//	    and then prepares a report of its time. Its committer publishes the parts, posts a note for each folder and
//	    then the report in ".markers", and reads the reports of all subtasks. The committer that finds that all
//	    subtasks have reached a note's time writes the marker.
//	I8  A sink deletes or replaces none of the node's own files. With Overwrite, a writer checks a folder before it
//	    writes to it, and a commit checks all its folders again before it publishes or deletes anything.
//	I9  An empty or failed listing makes a source neither forget a file nor skip a split.
package files
