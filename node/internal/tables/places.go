package tables

import (
	"github.com/weirstream/weir/sql/exec/matview"
	"github.com/weirstream/weir/web"
)

// This file keeps large reads from delaying small ones.

// maxScans and maxLookups run at once. Further ones are told to ask again, so they hold no stream.
const maxScans, maxLookups = 4, 256

// smallTable, in bytes, is the size of the files up to which a scan counts as a lookup, and so waits for no other scan.
const smallTable = 1 << 20

// reading is one read of a Reader.
type reading struct {
	*Reader
	// hold keeps its checkpoint from being deleted. Only a scan calls it: a lookup that loses its checkpoint is just repeated.
	hold func() (release func(), _ error)
}

// enter takes one of the places for a kind of reads.
func enter(places chan struct{}, kind string) (release func(), _ error) {
	select {
	case places <- struct{}{}:
		return func() { <-places }, nil
	default:
		return nil, web.Unavailablef("%d %s of materialized tables are running, which is the limit: ask again", cap(places), kind)
	}
}

// enterFor takes the place for a read of v. filter may be nil.
func (r reading) enterFor(v *version, filter *matview.StoreFilter) (release func(), _ error) {
	if filter != nil && filter.Index == nil {
		return r.enterScan(v)
	}
	return enter(r.lookups, "lookups")
}

// enterScan takes the place for a read of much of v.
func (r reading) enterScan(v *version) (release func(), _ error) {
	if v.Size <= smallTable {
		return enter(r.lookups, "lookups")
	}
	leave, err := enter(r.scans, "scans")
	if err != nil {
		return nil, err
	}
	unhold, err := r.hold()
	if err != nil {
		leave()
		return nil, err
	}
	return func() {
		unhold()
		leave()
	}, nil
}
