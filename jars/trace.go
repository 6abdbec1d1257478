package jars

import "github.com/weirstream/weir/flow"

// maxShownBytes of a record are shown and searched.
const maxShownBytes = 16 << 10

// recordText is a JSON object with the serialized bytes of a record. They are percent-encoded, so that its strings can be read.
func recordText(v any) string {
	const digits = "0123456789ABCDEF"
	data, text := v.(*record).Data, []byte(`{"bytes":"`)
	for _, b := range data[:min(len(data), maxShownBytes)] {
		if b < ' ' || b > '~' || b == '"' || b == '\\' || b == '%' {
			text = append(text, '%', digits[b>>4], digits[b&15])
		} else {
			text = append(text, b)
		}
	}
	return string(text) + `"}`
}

// FlushBatch implements operators.Batcher.
func (c *chain) FlushBatch() { c.sendInput() }

// Account implements operators.Accountable.
func (*chain) Account() (flow.Outcome, string) {
	return flow.Consumed, "passed to the operators in the JVM, which have sent no record on in that call"
}
