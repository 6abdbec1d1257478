// Package collation maps strings to keys whose bytes compare as the strings do in MySQL, in MariaDB, or as PostgreSQL's citext.
//
// The keys are part of the state of jobs, so neither their encoding nor the weights of a collation may change.
//
// The files in weights record what the function WEIGHT_STRING of MySQL 8.4 returns for each character. A test of package
// connectors/database compares them with a server, and writes them with the flag -collations.rewrite. A collation that gives a sequence
// of characters weights of its own cannot be added so.
package collation
