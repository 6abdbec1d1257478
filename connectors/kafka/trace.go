package kafka

// TraceParent is the W3C trace context in the message's headers, or "". A source of Messages goes on with that trace where the node has a
// reporter for traces.
func (m *Message) TraceParent() string {
	for _, h := range m.Headers {
		if h.Key == "traceparent" {
			return string(h.Value)
		}
	}
	return ""
}
