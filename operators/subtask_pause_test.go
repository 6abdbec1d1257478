package operators

import (
	"testing"

	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/state"
	"github.com/weirstream/weir/timeservice"
)

// fakeLaggingDisk pauses in each call of Work.
type fakeLaggingDisk struct {
	state.Disk
	pauses int
}

func (d *fakeLaggingDisk) Work() error  { d.pauses++; return nil }
func (d *fakeLaggingDisk) Paused() bool { return true }

// Otherwise the pauses of all its steps would add up.
func TestAPauseOfTheBackendEndsTheTurn(t *testing.T) {
	disk := new(fakeLaggingDisk)
	runner, err := NewTaskRunner(TaskSpec{
		Lanes: []int{0}, Counters: []*Counters{{}}, Context: Context{Clock: timeservice.NewManual(0), Cold: state.NewCold(disk, nil)},
		Steps: []Step{{New: func() Operator { return NewSink[int](&notingSink{}) }}},
	}, idleHost{})
	if err != nil {
		t.Fatal(err)
	}
	marks := []flow.Mark{{At: 1, Time: 1}, {At: 2, Time: 2}}
	runner.Frame(&flow.Frame{Element: &flow.Records[int]{Values: []int{1, 2, 3}, Times: []flow.Time{1, 2, 3}, Marks: marks}})
	if disk.pauses != 1 || !runner.Pending() {
		t.Errorf("%d pauses in one turn; pending: %v", disk.pauses, runner.Pending())
	}
}
