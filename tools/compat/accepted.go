package main

// accepted are differences that apidiff calls incompatible and that are kept on purpose, with the reason.
// Empty the list when a release is made.
var accepted = map[string]string{
	"./sql/connector.Env: old is comparable, new is not": "it has gained a function; constructors receive it and do not compare it",
}
