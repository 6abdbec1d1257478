// Package api implements web.Cluster over the parts of a node. It converts between their types and those of the HTTP
// API, authorizes what a route cannot, and gives errors their status. It keeps no state of its own.
//
// There is a handler for each subject: submissions, jobs, changes, pipelines, members, and stored objects such as
// savepoints. Package web authorizes a request by its route, and calls the handler. Where the rights depend on the
// request's content, the handler asks [Access]. It then reads the replicated records and what the actors publish, or
// passes a command to package leader.
//
// api.go joins the handlers, each of which has only the parts that it needs. Package web forwards most requests to the
// leader, and calls the methods from any goroutine. features.go is where SQL registers itself.
package api
