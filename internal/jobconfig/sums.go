package jobconfig

// Nodes of release 0.5 cannot read exact sums of floats, and a job may return to one during a rolling upgrade. So a stored script has
// rounded sums unless it has the statement ExactSums.
const (
	RoundedSums = "table.exec.rounded-float-sums"
	ExactSums   = "SET '" + RoundedSums + "' = 'false'"
)
