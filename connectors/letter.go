package connectors

import (
	"bytes"
	"encoding/json"
	"unicode/utf8"
)

// DeadLetter is a piece of malformed input, complete and unmodified, so that it can be fixed and replayed.
type DeadLetter struct {
	// Source is the file, topic or table.
	Source    string `json:"source"`
	Partition int32  `json:"partition"`
	// Offset and Line are as in Reject.
	Offset int64  `json:"offset"`
	Line   int64  `json:"line,omitempty"`
	Reason string `json:"reason"`
	// Time is the message's timestamp in milliseconds since 1970, or 0 if it has none.
	Time    int64          `json:"time,omitempty"`
	Key     Payload        `json:"key"`
	Value   Payload        `json:"value"`
	Headers []LetterHeader `json:"headers,omitempty"`
}

// LetterHeader is a header of a dead letter's original message.
type LetterHeader struct {
	Key   string  `json:"key"`
	Value Payload `json:"value"`
}

// Payload is arbitrary bytes. In JSON it is a string if it is valid UTF-8, {"base64": "…"} if it is not, and null if it
// is nil.
type Payload []byte

type binaryPayload struct {
	Base64 []byte `json:"base64"`
}

// MarshalJSON implements json.Marshaler.
func (p Payload) MarshalJSON() ([]byte, error) {
	switch {
	case p == nil:
		return []byte("null"), nil
	case utf8.Valid(p):
		return json.Marshal(string(p))
	}
	return json.Marshal(binaryPayload{p})
}

// UnmarshalJSON implements json.Unmarshaler.
func (p *Payload) UnmarshalJSON(data []byte) error {
	if bytes.HasPrefix(data, []byte{'"'}) {
		var text string
		err := json.Unmarshal(data, &text)
		*p = Payload(text)
		return err
	}
	var b binaryPayload
	err := json.Unmarshal(data, &b)
	*p = b.Base64
	return err
}

// RejectWhole is like Reject, for a reader that has the complete input. r gets a truncated copy of data, and a dead
// letter gets a full one.
func (c *ReaderContext) RejectWhole(r Reject, data []byte) error {
	if c.DeadLetter != nil {
		c.DeadLetter(DeadLetter{Source: r.Source, Offset: r.Offset, Line: r.Line, Reason: r.Reason, Value: bytes.Clone(data)})
	}
	r.Data = string(data[:min(len(data), MaxRejectData)])
	return c.Reject(r)
}
