package physical

import "strings"

// tracedTableName returns the user's name of a captured table. The source of its copy is called NAME$ID$source.
func tracedTableName(name string) string {
	copied, ofCopy := strings.CutSuffix(name, "$source")
	if end := strings.LastIndexByte(copied, '$'); ofCopy && end > 0 {
		return copied[:end]
	}
	return name
}
