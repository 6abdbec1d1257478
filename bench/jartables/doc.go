// Command jartables runs the same statements as a SQL script and as a Table program in a jar, and compares the CPU time
// of all processes. It is all in main.go. Run it with "make bench-jar-tables".
package main
