// Package web serves the HTTP API of a node: Flink's REST API v1 where Flink has the call, and Weir's own under
// /weir/v1. It accesses the cluster only through the Cluster interface. openapi.yaml, which is generated, describes the
// API, and package web/client calls it.
//
// The [Server] limits and authenticates a request, and finds its route. A route declares the permission that it needs,
// and who answers it: this node, the leader, one member or all. The request is authorized and, if necessary, forwarded.
// Its handler then calls the [Cluster], and returns a value that is sent as JSON. Work that takes long, such as a
// savepoint, becomes a trigger, whose progress the client polls.
//
// Reading order: cluster.go and optional.go (what handlers need from a node), job.go, node.go and actor.go (data types),
// failure.go (errors and status codes), server.go (limits, authentication, panics), routes.go (how a route is declared),
// route.go (which node answers a request), access*.go (permissions), forward.go (forwarding to the leader, one member or
// all), trigger.go (work that outlives its request), ids.go (32-digit hex ids), then flink_*.go and weir_*.go, each with
// the declarations of its routes and their handlers. health.go has the one judgement of jobs and tables, which health_*.go
// make from the findings of faults.go, holds.go, costlykeys.go and waits.go. watch.go presents it as the overview.
// page.go serves the web UI, whose sources are in ui. Package internal/connlimit limits open connections.
//
// The node creates a Server for its Cluster and calls Serve with a listener. Each request runs on its own goroutine,
// and so does each triggered operation, until Shutdown. Invariants:
//
//	I1  openapi.yaml is generated from the routes and their Go types, by generate_test.go.
//	I2  A request is forwarded at most once. A forwarded request that again finds no leader gets a 503.
//	I3  An error's body is {"errors": [...]}, with a message that says what to do. Stack traces are never sent.
//	I4  Everything that a request makes the process hold is bounded: its body, its duration, triggers, streams, and
//	    the responses of members.
//	I5  Lists in responses have a deterministic order.
package web
