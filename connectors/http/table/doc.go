// Package table registers the SQL connector http, which is a lookup table and a sink, and the model provider openai.
//
// The options define an endpoint: a server with the rules for calling it. Each subtask has a client for it, which adds
// the token, limits the rate and retries. A lookup fills a request template with the keys of a join, and decodes the
// response. The sink sends encoded rows, and a checkpoint waits for their responses.
//
// Read client.go and options.go, then lookup.go with request.go, sink.go and openai.go. token.go fetches OIDC tokens.
// The planner runs it through package connector. docs/reference/options.md lists the options. Invariants:
//
//	I1  Every request goes to a host that the options name and the node allows. Rows and redirects cannot change it.
//	I2  An error shows no path, query or header of a request, because any of them may be a secret.
package table
