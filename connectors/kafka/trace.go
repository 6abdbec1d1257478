package kafka

import (
	"slices"
	"strings"

	"github.com/weirstream/weir/flow"
)

const traceParentHeader = "traceparent"

// TraceParent returns the W3C trace context in the message's headers, or "". A source of Messages continues that trace
// if the node has a trace reporter. Of several such headers the last counts, because some producers append theirs to those of their input.
func (m *Message) TraceParent() string {
	for _, h := range slices.Backward(m.Headers) {
		if h.Key == traceParentHeader {
			return string(h.Value)
		}
	}
	return ""
}

// setTraceParent makes the message's consumers children of span. A header of the same trace, copied from the input, is replaced.
// One of another trace is the job's own choice, and stays.
func (m *Message) setTraceParent(span flow.Trace) {
	if own := m.TraceParent(); own != "" && !strings.Contains(own, span.ID.String()) {
		return
	}
	others := slices.DeleteFunc(slices.Clone(m.Headers), func(h Header) bool { return h.Key == traceParentHeader }) // the record owns them
	m.Headers = append(others, Header{traceParentHeader, []byte(span.TraceParent())})
}
