// Command node is Weir's binary, with the built-in example jobs. Use package node to build a binary with your own jobs.
package main
