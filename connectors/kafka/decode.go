package kafka

import (
	"errors"

	"github.com/weirstream/weir/connectors/format"
)

// ErrSkip is returned by a Decode function to skip a message without rejecting it, and by an Encode function to skip a
// record.
var ErrSkip = errors.New("there is nothing in it")

// Raw is a Decode function that returns the whole message, including tombstones.
func Raw(m *Message, v *Message) error {
	*v = *m
	return nil
}

// decodeValue makes a Decode function of a format. Tombstones are left out.
func decodeValue[T any](f format.Format[T]) (func(m *Message, v *T) error, error) {
	decode, err := f.Decoder()
	if err != nil {
		return nil, err
	}
	return func(m *Message, v *T) error {
		if m.Value == nil {
			return ErrSkip
		}
		ok, err := decode(m.Value, v)
		if err == nil && !ok {
			return ErrSkip
		}
		return err
	}, nil
}
