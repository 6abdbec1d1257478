// Package types defines SQL's data types: the values that a column can hold, and their representation in memory.
package types
