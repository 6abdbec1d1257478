// Package records maps Go types to SQL rows. It derives their columns, and converts values in both directions without
// going through text.
//
// Reading order: record.go, form.go. Of compiles a type once. Its result is immutable, so all subtasks may share it.
package records
