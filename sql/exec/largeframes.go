package exec

import (
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/operators"
	"github.com/weirstream/weir/sql/column"
)

// wideRowBytes is from what average size on the rows of a frame can make it large.
const wideRowBytes = operators.LargeFrameBytes / frameRows

// weigher tells a Shipper the bytes of large frames.
type weigher struct {
	operators.Shipper
	large operators.LargeFrameShipper // nil if the Shipper is none
	// wide says that open frames may have wide rows. Other frames are not worth a pass over their strings.
	wide bool
}

func newWeigher(ship operators.Shipper) *weigher {
	large, _ := ship.(operators.LargeFrameShipper)
	return &weigher{Shipper: ship, large: large}
}

// Ship implements operators.Shipper.
func (w *weigher) Ship(channel int, e flow.Element) {
	if frame, ok := e.(*flow.Records[column.Batch]); ok && w.wide && w.large != nil {
		bytes := 0
		for i := range frame.Values { // they are copies, which have only the rows that count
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
