package operators

// Shell is the former name of Host.
//
// Deprecated: use Host.
type Shell = Host

// Quiet is the former name of Idle.
//
// Deprecated: use Idle.
func (t *TaskRunner) Quiet() { t.Idle() }
