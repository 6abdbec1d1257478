// Package expr resolves and evaluates SQL expressions. Bind resolves names, functions and types, and Compile produces
// kernels, which are loops over columns.
//
//	syntax tree ── Bind ──> typed tree ── Compile ──> kernel ── a batch ──> a column
//
// The planner binds an expression, which also adds casts and folds constants, and keeps the typed tree in its plan. An
// operator runs the kernel for each batch. The built-in scalar functions are defined in the files fn_*.go. Java's math
// and string functions, which need no SQL types, are in internal/javamath and internal/javatext.
//
// Reading order: expr.go (the tree), scope.go, bind.go, compile.go. Then arithmetic.go, compare.go, logic.go and
// cast.go, which have specialized loops, and function.go, which calls all other functions row by row. packed.go has the
// helpers of those for collections. shared.go, documents.go, matches.go and pertext.go avoid repeated work within a
// batch. limit.go bounds what they build.
//
// A kernel is used by one goroutine. Invariants:
//
//	I1  A kernel's result is either its own memory, valid until its next call, or a column of the input batch.
//	I2  A kernel evaluates only the rows that it is given, so a CASE never divides by a zero that its WHEN excludes.
//	I3  An evaluation error panics with a *Failure. Callers of kernels defer Recover.
package expr
