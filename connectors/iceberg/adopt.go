package iceberg

import (
	"context"
	"slices"

	"github.com/weirstream/weir/connectors"
	"github.com/weirstream/weir/connectors/internal/replica"
)

// This file decides whether a pipeline may write to an Iceberg table that it has not written before. The table may already have rows, or
// belong to another source. A table property records which source fills it.

// ownerProperty has the replica.Existing.Owner of a table.
const ownerProperty = "weir.pipeline.owner"

// existing reports whether the table has rows, and which source its properties name as its owner.
func (t *table) existing() replica.Existing {
	head := t.head(mainBranch)
	return replica.Existing{HasRows: head != nil && head.Summary["total-records"] != "0", Owner: t.Properties[ownerProperty]}
}

// Preview returns what adopt would find in a table, without changing it.
func (r targetReader) Preview(ctx context.Context, _ *replica.Table, name replica.Name) (found replica.Existing, _ error) {
	err := r.with(ctx, name, func(t *table, _ []field) error {
		found = t.existing()
		return nil
	})
	return found, err
}

// adopt returns a new target, which is the distributor's record of a table, for a table that the job does not write
// yet. b is the batch that announces the source, and loaded is the table in the catalog. adopt returns a refusal if the
// table's rows are in the way, as replica.Existing.Adopt decides, or if a copy that nobody has requested would replace
// them.
//
// It also updates ownerProperty. A table is prefilled if it keeps its earlier rows, and the snapshot only replaces
// those with the same keys.
func (d *distributor) adopt(ctx context.Context, b *replica.Batch, name replica.Name, loaded *table) (*target, error) {
	found := loaded.existing()
	adoption := replica.Adoption{Owner: b.Table.Owner, Keyed: len(b.Table.Key) > 0, Replaces: b.Requested()}
	owner, prefilled, err := found.Adopt(adoption, d.options)
	if err != nil {
		return nil, replica.Refusal{Err: err}
	}
	if found.HasRows && b.Kind == replica.Reload && !b.Requested() && !d.options.Archives(b.Table) {
		return nil, refusef("it has rows already, which this job has not written; only a requested copy replaces them")
	}
	t := &target{Target: replica.Target{Name: name, Names: map[uint64]string{}}, UUID: loaded.UUID, confirmed: true}
	t.Prefilled, t.Tally = prefilled, tally{ID: newUUID(), Complete: d.options.Snapshots}
	if f, ended := d.sink.faults.ending(t.UUID, 0); ended { // the job has written it under another name
		// The table has had a fault (faults.go), so commits of that epoch are dropped. The new target takes the next epoch.
		// It inherits the fault, unless a new copy has already resumed the table under the other name.
		t.Epoch = f.Epoch + 1
		resumed := func(old *target) bool { return old.UUID == t.UUID && old.Epoch == t.Epoch && old.Fault == "" }
		if !slices.ContainsFunc(d.life.Targets, resumed) {
			t.Fault = f.Reason
		}
	}
	if !found.HasRows {
		t.Archive = replica.NewArchive(d.options)
	} else if prefilled {
		d.Warn(name, "the table has rows: "+replica.PrefilledWarning)
	}
	switch owner {
	case found.Owner:
	case "":
		err = d.catalog.setProperties(ctx, loaded, nil, []string{ownerProperty})
	default:
		err = d.catalog.setProperties(ctx, loaded, map[string]string{ownerProperty: owner}, nil)
	}
	if connectors.IsPermanent(err) { // the job itself does not need the property
		d.Warn(name, "cannot record which source fills the table: "+err.Error())
		return t, nil
	}
	return t, err
}
