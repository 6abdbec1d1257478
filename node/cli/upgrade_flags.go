package cli

import (
	"time"

	"github.com/spf13/pflag"
)

// replaceTime is how long a new version has by default until its first checkpoint is complete.
const replaceTime = time.Minute

// upgradeFlags say how a running job is replaced. Each command that upgrades a job has them.
type upgradeFlags struct {
	timeout   time.Duration
	lastState bool
}

// upgradeFlagNames are the names of upgradeFlags.
var upgradeFlagNames = []string{"replace-timeout", "last-state"}

// add defines the flags. with is the flag that names the job.
func (f *upgradeFlags) add(fl *pflag.FlagSet, with string) {
	fl.DurationVar(&f.timeout, "replace-timeout", replaceTime, "with --"+with+": roll back to the old version if the new one "+
		"completes no checkpoint within this time")
	fl.BoolVar(&f.lastState, "last-state", false, "with --"+with+": cancel the job, and resume from its last checkpoint; for a job "+
		"that cannot take a savepoint, because it has failed or is stuck")
}
