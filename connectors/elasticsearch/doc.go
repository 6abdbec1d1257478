// Package elasticsearch writes documents to Elasticsearch and OpenSearch, by their bulk API.
//
// An encoder turns each record into an action on one document. A batch of actions is one bulk request, whose answer has
// a result for each action. Those that have failed for a temporary reason are retried, in the order of each document's
// actions. A barrier waits until all are accepted.
//
// Read in this order: sink.go (what is written, and when), bulk.go (a request and its answer). tables.go and tables_indexes.go are
// the sink of a pipeline.
//
// Who runs it: subtasks encode the records. The goroutine of a kit.Writer sends one batch while the next one fills.
//
//	I1  A checkpoint completes only when the server has accepted all documents before its barrier: the sink is at least once.
//	I2  Actions on one id take effect in their order, also when some are retried. So replaying actions leaves documents
//	    with IDs the same.
package elasticsearch
