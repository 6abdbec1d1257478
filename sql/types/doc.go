// Package types defines SQL's data types: the values that a column can hold, and their representation in memory.
//
// A [Type] is a [Kind] with its parameters, such as a precision or the fields of a row. Each type has a [Physical]
// form, in which a column holds its values: integers, floats or strings. Nested values and long decimals are packed
// into strings, and an [Unpacker] reads the parts of a packed row or array.
package types
