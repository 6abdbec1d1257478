package iceberg

import (
	"encoding/json"
	"maps"
	"slices"
)

// This file holds a new copy of a table back until it is complete (I11).

const copiesSection = "copies"

// heldFile is a data file of a copy, as checkpoints keep it. No snapshot has it, so a restored writer cannot find it in the table.
type heldFile struct {
	Spec      int      `json:"spec,omitempty"`
	Partition [][]byte `json:"partition,omitempty"`
}

// heldFiles are the files of a copy, by path.
type heldFiles map[string]heldFile

// restoreCopies reads the files of all old subtasks, since this one's keys may be in any of them.
func (o *indexedWriter) restoreCopies() error {
	o.copies = map[string]heldFiles{}
	return o.ctx.Restore.All(o.ctx.UID, copiesSection, jsonFormat, func(body []byte) error {
		var copies map[string]heldFiles
		err := json.Unmarshal(body, &copies)
		for index, files := range copies {
			maps.Copy(files, o.copies[index])
			o.copies[index] = files
		}
		return err
	})
}

func (o *indexedWriter) encodeCopies() []byte {
	copies := maps.Clone(o.copies)
	for _, t := range o.tables {
		if !t.copying {
			continue
		}
		copies[t.index] = heldFiles{}
		for _, f := range t.files {
			copies[t.index][f.path] = heldFile{f.spec, f.partition}
		}
	}
	return mustJSON(copies)
}

func (t *indexedTable) resumeCopy(files heldFiles) {
	t.copying, t.files = true, map[uint64]*indexedFile{}
	for path, f := range files {
		t.files[fileID(path)] = &indexedFile{path: path, spec: f.Spec, partition: f.Partition}
	}
}

// endCopy makes the files of the copy pending, like those of any other commit.
func (t *indexedTable) endCopy() {
	t.copying, t.ends, t.marks = false, true, []indexMark{t.table.mark()}
	for _, f := range t.files {
		f.pending, t.operator.unsealed = commitNumber(t.stage, maxCheckpoint), append(t.operator.unsealed, f)
	}
}

// heldCopy is a copy of a table whose last rows have not come yet.
type heldCopy struct {
	Steps []committable `json:"steps"`
	// Void are the files whose rows were truncated, or belong to a copy that was begun again.
	Void []dataFile `json:"void,omitempty"`
}

// add takes the next rows. They join the last step unless the schema has changed.
func (h *heldCopy) add(c committable) {
	for i := 0; c.Replace && i < len(h.Steps); i++ {
		step := &h.Steps[i]
		h.Void, step.Files, step.Indexed.Deleted = slices.Concat(h.Void, step.Files, step.Indexed.Deleted), nil, nil
	}
	h.Void, c.Indexed.Truncated = append(h.Void, c.Indexed.Truncated...), nil
	if n := len(h.Steps); n > 0 && c.Indexed.Change == nil && slices.Equal(h.Steps[n-1].Indexed.Key, c.Indexed.Key) {
		last := &h.Steps[n-1]
		last.Files, last.Indexed.Deleted = append(last.Files, c.Files...), append(last.Indexed.Deleted, c.Indexed.Deleted...)
		return
	}
	h.Steps = append(h.Steps, c)
}

// whole returns the committable that replaces the table's rows. last is the one that was added last.
func (h *heldCopy) whole(last committable) committable {
	of := last.Indexed
	last.Indexed = &indexedCommit{Database: of.Database, Name: of.Name, Epoch: of.Epoch, Mirror: of.Mirror, Truncated: h.Void}
	for _, step := range h.Steps {
		last.Indexed.Truncated = append(last.Indexed.Truncated, step.Indexed.Deleted...)
	}
	last.Files, last.Steps, last.Replace = nil, h.Steps, true
	return last
}
