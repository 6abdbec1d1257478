package suspicion

const (
	// Repeats is how many reads must give the same finding to confirm it.
	Repeats = 3
	// MaxReads is how many bad reads in a row confirm damage even if their findings differ. Parallel readers of many damaged
	// files may report a different one each time.
	MaxReads = 12
)

// Findings holds the errors of consecutive bad reads. Each names its file. The zero value is empty.
type Findings []string

// Add records the finding of a bad read, and reports whether the damage is now confirmed.
func (f *Findings) Add(finding string) (confirmed bool) {
	*f = append(*f, finding)
	same := 0
	for _, earlier := range *f {
		if earlier == finding {
			same++
		}
	}
	return same >= Repeats || len(*f) >= MaxReads
}
