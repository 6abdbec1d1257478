package exec

import (
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/operators"
	"github.com/weirstream/weir/sql/column"
)

// A frame is the network buffer of an exchange: the batches that are shipped to one consumer together. The engine
// limits the bytes of large frames in flight, but cannot see the size of a batch. This file measures frames for it.

// wideRowBytes is the average size from which rows count as wide: a full frame of them (frameRows) is large.
const wideRowBytes = operators.LargeFrameBytes / frameRows

// sizingShipper wraps a Shipper. It measures the strings of each frame that may be large, and ships a large one with
// its size, so that the Shipper can account for it.
type sizingShipper struct {
	operators.Shipper
	large operators.LargeFrameShipper // nil if the Shipper does not implement this
	// hasWideRows is set while unshipped frames may have wide rows. Other frames are not worth a pass over their strings.
	hasWideRows bool
}

func newSizingShipper(ship operators.Shipper) *sizingShipper {
	large, _ := ship.(operators.LargeFrameShipper)
	return &sizingShipper{Shipper: ship, large: large}
}

// startMeasuring is called when wide rows enter a frame. Each frame is then measured as it is shipped.
func (w *sizingShipper) startMeasuring() { w.hasWideRows = true }

// stopMeasuring is called when all frames have been shipped, so that none has wide rows.
func (w *sizingShipper) stopMeasuring() { w.hasWideRows = false }

// Ship implements operators.Shipper.
func (w *sizingShipper) Ship(channel int, e flow.Element) {
	if frame, ok := e.(*flow.Records[column.Batch]); ok && w.hasWideRows && w.large != nil {
		bytes := 0
		for i := range frame.Values { // these are compact copies, without unselected rows
			for k := range frame.Values[i].Columns {
				bytes += textBytes(frame.Values[i].Columns[k].Texts)
			}
		}
		if bytes >= operators.LargeFrameBytes {
			w.large.ShipLarge(channel, frame, bytes)
			return
		}
	}
	w.Shipper.Ship(channel, e)
}
