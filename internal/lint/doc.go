// Package lint enforces the repository's house rules: layers, ownership of dependencies, names, documented
// concurrency, injected clocks, package comments, sizes and formatting. It runs as a test, with go test
// ./internal/lint, and imports only the standard library.
//
// [Load] parses the source into a [Repo]. [Run] applies each rule to it, and returns a [Finding] for each violation.
//
// Reading order: repo.go (the parsed source, and findings), layers.go, imports.go (owners), direction.go, clocks.go
// (concurrency, clocks and random numbers), goroutines.go (the loops of a node are actors),
// seam.go (operators must not depend on disk state), names.go, examples.go,
// sizes.go (files, functions, package comments, formatting). Exemptions are listed next to their rule, each
// with its reason. Invariants:
//
//	I1  Every rule has a snippet in lint_test.go that violates it.
//	I2  A finding names the file, the line, the rule and the fix.
//	I3  An exemption of a size or a goroutine that is no longer needed is a finding.
package lint
