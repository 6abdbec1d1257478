package replica

import "fmt"

// This file has the reasons to stop a table for the sake of a foreign column: one that others have added to its target.

// LosesValues is the reason to refuse a copy that nobody has requested, and that cannot keep the values of a foreign column.
func LosesValues(column string) error {
	return fmt.Errorf("its column %s is not the pipeline's, and has values that a new copy would lose; save them, and then request the "+
		"copy", column)
}

// OverwritesValues is the reason to refuse a new column of the source that has the name of a foreign column with other values.
func OverwritesValues(column string) error {
	return fmt.Errorf("the source has a new column %s, and the target's column of that name has other values; rename the target's "+
		"column to keep them, because a requested copy overwrites it", column)
}
