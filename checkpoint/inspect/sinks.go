package inspect

import (
	"github.com/weirstream/weir/connectors"
	"github.com/weirstream/weir/operators"
	"github.com/weirstream/weir/state"
)

// SinkStates has an element for each operator, which is empty unless the operator is a sink.
func (c *Checkpoint) SinkStates() (all []connectors.Recovery, err error) {
	for i := range c.Vertices {
		v := &c.Vertices[i]
		sinks := make([]connectors.Recovery, len(v.UIDs))
		err := c.Files(v, func(_ int, f *state.SnapshotFile) error {
			for k, uid := range v.UIDs {
				one, err := operators.SinkState(&state.Restore{Files: []*state.SnapshotFile{f}}, uid)
				if err != nil {
					return err
				}
				sinks[k].States, sinks[k].Committables = append(sinks[k].States, one.States...), append(sinks[k].Committables, one.Committables...)
			}
			return nil
		})
		if err != nil {
			return nil, err
		}
		all = append(all, sinks...)
	}
	return all, nil
}
