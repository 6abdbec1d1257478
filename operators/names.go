package operators

import (
	"github.com/weirstream/weir/codec"
	"github.com/weirstream/weir/connectors"
	"github.com/weirstream/weir/flow"
)

// Fingerprints of jobs and UIDs of steps have these names: they stay, whatever the types are called.
func init() {
	codec.FixName[eventTimeTrigger[int]]("github.com/weirstream/weir/operators.eventTimeTrigger")
	codec.FixName[processingTimeTrigger[int]]("github.com/weirstream/weir/operators.processingTimeTrigger")
	codec.FixName[countTrigger[int]]("github.com/weirstream/weir/operators.countTrigger")
	codec.FixName[continuousEvent[int]]("github.com/weirstream/weir/operators.continuousEvent")
	codec.FixName[continuousProcessing[int]]("github.com/weirstream/weir/operators.continuousProcessing")
	codec.FixName[purging[int]]("github.com/weirstream/weir/operators.purging")
	codec.FixName[Change[int]]("github.com/weirstream/weir/operators.Change")
	codec.FixName[Op]("github.com/weirstream/weir/operators.Op")
	codec.FixName[Action]("github.com/weirstream/weir/operators.Action")
	codec.FixName[TriggerState]("github.com/weirstream/weir/operators.TriggerState")
	codec.FixName[Window]("github.com/weirstream/weir/operators.Window")
	codec.FixName[DistinctSet[int]]("github.com/weirstream/weir/operators.DistinctSet")
	codec.FixName[Reduced[int]]("github.com/weirstream/weir/operators.Reduced")
	codec.FixName[Counted[int]]("github.com/weirstream/weir/operators.Counted")
	codec.FixName[Numbered[int]]("github.com/weirstream/weir/operators.Numbered")
	codec.FixName[flow.Time]("github.com/weirstream/weir/flow.Time")
	codec.FixName[connectors.Reject]("github.com/weirstream/weir/connectors.Reject")
}

// Task is the former name of Runtime.
//
// Deprecated: use Runtime.
type Task = Runtime
