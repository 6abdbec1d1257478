// Package kerberos authenticates HTTP requests with Kerberos tickets (SPNEGO), on the node and in its commands.
//
// Importing it enables the section kerberos of the access file, and the flag --kerberos. node.Main does so unless it is built with
// -tags weir_lean.
package kerberos
