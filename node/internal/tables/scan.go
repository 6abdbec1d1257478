package tables

import (
	"context"
	"errors"

	"github.com/weirstream/weir/checkpoint"
	"github.com/weirstream/weir/internal/scanturn"
	"github.com/weirstream/weir/sql/exec/matview"
	"github.com/weirstream/weir/state"
	"github.com/weirstream/weir/web"
)

const (
	// partBytes of rows make one message.
	partBytes = 64 << 10
	// entriesPerTurn are read before a scan yields to others, and checks for the end of its query.
	entriesPerTurn = 4096
)

var errEnough = errors.New("the scan has reached its limit")

// errScanTime is not retried: another scan would take as long.
var errScanTime = web.Invalidf("the scan has reached the time limit of %v: select fewer rows or columns, or read them faster", web.ScanTime)

func (r *Reader) scan(ctx context.Context, v *version, filter matview.StoreFilter, send func(web.TableMessage) error) error {
	ctx, cancel := context.WithTimeoutCause(ctx, web.ScanTime, errScanTime)
	defer cancel()
	scan, err := matview.NewStoreScan(v.types, filter)
	if err != nil {
		return web.Invalidf("filter: %v", err)
	}
	if filter.Blocks && v.columns == 0 { // narrowed takes only rows
		scan.UseBlocks()
	}
	var files []*checkpoint.StateFiles
	for _, t := range v.vertex.Subtasks { // all are opened first: in a directory, an open file outlives its checkpoint
		if t.File == "" {
			continue
		}
		f, err := r.openState(v, t)
		if err != nil {
			return err
		}
		defer func() { _ = f.Close() }() // it was only read
		files = append(files, f)
	}
	endTurn := func() {}
	defer func() { endTurn() }()
	left := 0 // entries of this turn
	flush := func() (err error) {
		endTurn() // the client may be slow
		err, scan.Rows, left = send(web.TableMessage{Rows: scan.Rows}), scan.Rows[:0], 0
		return err
	}
	entry := func(key, value []byte) error {
		if left == 0 {
			endTurn()
			if v.Size > smallTable {
				endTurn = scanturn.Begin()
			}
			if err := context.Cause(ctx); err != nil {
				return err
			}
			left = entriesPerTurn
		}
		left--
		if scan.Add(key, value); scan.Done() {
			return errEnough
		} else if len(scan.Rows) >= partBytes {
			return flush()
		}
		return nil
	}
	section := func(_ state.Section, body []byte, _ state.Hashes) error { // only older formats have hashes
		if err := context.Cause(ctx); err != nil {
			return err
		}
		return matview.EachStoredEntry(body, entry)
	}
	needed := func(group int) bool { return scan.Needs(group, v.vertex.MaxParallelism) }
	for _, f := range files {
		inRuns, err := f.ScanRuns(v.uid, matview.StoreState, needed, entry)
		if !inRuns {
			err = f.Entries(v.uid, matview.StoreState, needed, section)
		}
		if err != nil && !errors.Is(err, errEnough) {
			return err
		}
	}
	scan.Finish()
	return flush()
}
