package settings

import "github.com/weirstream/weir/scheduler"

// Flink's two names for Settings.SpreadOut.
const spreadKey, balanceKey = "cluster.evenly-spread-out-slots", "taskmanager.load-balance.mode"

// Placement says how the slots of jobs are chosen. Either of Flink's keys selects one of Flink's ways.
func (s *Settings) Placement() scheduler.Placement {
	switch {
	case s.SpreadOut:
		return scheduler.Spread
	case s.isGiven(spreadKey) || s.isGiven(balanceKey) || s.Capacity != nil: // YARN releases only empty containers
		return scheduler.Fill
	}
	return scheduler.ByLoad
}
