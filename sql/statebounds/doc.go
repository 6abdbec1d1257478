// Package statebounds has the property test of all stateful operators, of SQL and of Go: with ever new keys whose live
// set is bounded, state stops growing. It has no code outside its tests.
//
// Read sql_test.go and stream_test.go (the cases), bounds_test.go (the properties), rig_test.go and input_test.go (how
// a case runs), and registry_test.go (which fails for a stateful operator that no case runs).
//
// cost_test.go has a second property: one changed row costs the same in a large table as in a small one. Its queries are in
// testdata/costs.sql, and their tables in shops_test.go. churn_test.go fills and empties the large keys of those tables.
//
// Invariants:
//
//	I1  Time is passed in: no test sleeps, and none depends on the speed of the machine.
//	I2  A case that is expected to grow must grow, which shows that the measures can fail and that no warning is false.
package statebounds
