package iceberg

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"slices"
	"strconv"
	"strings"
)

// This file decides whether a committable is in the table already (I1). The snapshots tell as long as none of those that may have it
// has expired. The commit records in the table's properties outlive the snapshots.

const (
	// commitIDKey is the key in a snapshot's summary that has the id of its committable.
	commitIDKey = "weir.commit-id"
	// recordPrefix and a series make the property with the number and the time of the newest commit of that series.
	recordPrefix = "weir.commit."
	// forgottenKey is the property with the time of the newest record that was removed, or 0.
	forgottenKey = "weir.commits-forgotten-until"
	// maxRecords bounds the commit records of a table, which take about 60 bytes each. Each attempt of a subtask adds one.
	maxRecords = 256
	// maxClockSkew is how many milliseconds Iceberg lets a snapshot predate the previous snapshot.
	maxClockSkew = 60_000
)

// UncertainCommits says what a sink does with a restored commit if the table cannot tell whether it was made.
type UncertainCommits uint8

const (
	// FailUncertain fails the job.
	FailUncertain UncertainCommits = iota
	// SkipUncertain takes the commit as made. If it was not, its rows are lost.
	SkipUncertain
	// RepeatUncertain commits it. If it was made before, its rows are doubled.
	RepeatUncertain
)

// commitRecord describes the newest commit of a series.
type commitRecord struct {
	key    string
	number int
	time   int64
}

func (t *table) commitRecord(key string) (r commitRecord, ok bool) {
	r.key = key
	return r, scans(t.Properties[key], "%d %d", &r.number, &r.time)
}

func (t *table) forgottenUntil() (int64, error) {
	return strconv.ParseInt(t.Properties[forgottenKey], 10, 64)
}

// propertyChange sets and removes properties of a table. With a snapshot, it may also change the schema.
type propertyChange struct {
	set    map[string]string
	remove []string
	schema *schemaUpdate
}

// record returns the change that records a commit at the time at. It removes the oldest records beyond maxRecords.
func (c *committable) record(t *table, at int64) (change propertyChange) {
	if c.Series == "" {
		return change
	}
	own, _ := t.commitRecord(recordPrefix + c.Series)
	change.set = map[string]string{own.key: fmt.Sprint(max(own.number, c.Number), " ", at)}
	var others []commitRecord
	for key := range t.Properties {
		if strings.HasPrefix(key, recordPrefix) && key != own.key {
			r, _ := t.commitRecord(key)
			others = append(others, r)
		}
	}
	slices.SortFunc(others, func(a, b commitRecord) int { return cmp.Or(cmp.Compare(a.time, b.time), cmp.Compare(a.key, b.key)) })
	forgotten, err := t.forgottenUntil()
	if err != nil && len(others) > 0 { // somebody has edited the properties
		forgotten = at
	}
	for _, r := range others[:max(0, len(others)+1-maxRecords)] {
		change.remove, forgotten = append(change.remove, r.key), max(forgotten, r.time)
	}
	if err != nil || change.remove != nil {
		change.set[forgottenKey] = strconv.FormatInt(forgotten, 10)
	}
	return change
}

// recorded reports whether the commit records have the committable. known is false if they cannot tell.
func (c *committable) recorded(t *table) (made, known bool) {
	if c.Series == "" {
		return false, false
	}
	if r, ok := t.commitRecord(recordPrefix + c.Series); ok {
		return r.number >= c.Number, true
	}
	forgotten, err := t.forgottenUntil()
	// A series is committed in order, so a missing record can only mean that its first commit is still to come.
	return false, (c.Number == 0 || c.Opens) && err == nil && forgotten < c.Since-maxClockSkew
}

// coveredBy reports whether history has every snapshot of its branch that is newer than the committable.
func (c *committable) coveredBy(t *table, history []*snapshot) bool {
	if len(history) == 0 {
		return true
	}
	oldest := history[len(history)-1]
	if oldest.Time < c.Since-maxClockSkew || c.Sequence > 0 && oldest.Sequence <= c.Sequence+1 {
		return true
	}
	// Some libraries remove the parent's id when the parent expires. Only a sequence number shows that a snapshot was the first.
	made, _ := c.recorded(t)
	return oldest.Parent == nil && (oldest.Sequence == 1 || oldest.Sequence == 0 && !made)
}

// committed reports whether the committable is part of history, which is that of the branch. It fails if the table cannot tell.
func (c *commit) committed(t *table, history []*snapshot) (bool, error) {
	own := func(s *snapshot) bool { return s.Summary[commitIDKey] == c.committable.ID }
	if slices.ContainsFunc(history, own) {
		return true, nil
	}
	if c.first {
		c.first = false
		return false, nil
	}
	certain := c.committable.coveredBy(t, history)
	if !certain {
		var made bool
		made, certain = c.committable.recorded(t)
		if made || slices.ContainsFunc(t.Snapshots, func(s snapshot) bool { return own(&s) }) { // a tag may hold it
			return true, nil
		}
	}
	if !certain { // the oldest snapshot has the files of those before it, unless a compaction has replaced them
		if found, err := c.hasFiles(t, history[len(history)-1]); found || err != nil {
			return found, err
		}
	}
	if t.byID[c.snapshotID] != nil { // it was committed and rolled back, and now owns these files
		c.snapshotID, c.added, c.refused = newSnapshotID(), nil, nil
	}
	if skip, err := c.checkFilesExist(t); skip || err != nil || certain {
		return skip, err
	}
	switch c.UncertainCommits {
	case SkipUncertain:
		c.ctx.Log.Warn("skipping a commit that may not have been made", "checkpoint", c.committable.Checkpoint)
		return true, nil
	case RepeatUncertain:
		c.ctx.Log.Warn("making a commit that may have been made before", "checkpoint", c.committable.Checkpoint)
		return false, nil
	}
	sign := "lost its earlier rows"
	if files := c.committable.writtenFiles(); len(files) > 0 {
		sign = "the rows of " + files[0].Path
	}
	return false, permanentf("cannot tell whether checkpoint %d was committed, because the snapshots of that time have expired. "+
		"Check whether the table has %s. Then set 'sink.uncertain-commits' to 'skip' if it has, or else to 'repeat' "+
		"(in Go, UncertainCommits)", c.committable.Checkpoint, sign)
}

// checkFilesExist fails if a file of the committable is gone, or reports that the sink is configured to skip it then.
func (c *commit) checkFilesExist(t *table) (skip bool, err error) {
	files := c.committable.writtenFiles()
	for i := 0; c.added == nil && i < len(files); i++ {
		path := files[i].Path
		if err := t.files.stat(path); errors.Is(err, fs.ErrNotExist) && c.SkipLostCommits {
			c.ctx.Log.Warn("skipping a commit whose files no longer exist", "checkpoint", c.committable.Checkpoint, "file", path)
			return true, nil
		} else if errors.Is(err, fs.ErrNotExist) {
			lost := permanentf("%s of checkpoint %d no longer exists. Either it was committed, compacted and expired since, or it was "+
				"removed as an orphan and its rows are lost. To continue without it, set 'sink.skip-lost-commits' (in Go, SkipLostCommits)",
				path, c.committable.Checkpoint)
			return false, missingFile(path, lost)
		} else if err != nil {
			return false, err
		}
	}
	return false, nil
}

func (c *commit) hasFiles(t *table, s *snapshot) (found bool, err error) {
	paths := map[string]bool{}
	for _, f := range c.committable.writtenFiles() {
		paths[f.Path] = true
	}
	manifests, err := t.manifests(s.ManifestList)
	for i := 0; err == nil && !found && i < len(manifests); i++ {
		err = t.entries(&manifests[i], func(e *entry, _ []transform) error {
			found = found || paths[e.Path]
			return nil
		})
	}
	if err != nil {
		return false, fmt.Errorf("looking for an earlier commit: %w", err)
	}
	return found, nil
}
