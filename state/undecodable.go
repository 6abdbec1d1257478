package state

import (
	"errors"
	"fmt"
)

// decodeError is what a codec says about stored bytes.
type decodeError struct{ error }

func (e decodeError) Unwrap() error { return e.error }

// CodecError marks what a codec has said about state on disk, for Undecodable.
func CodecError(err error) error { return decodeError{err} }

// Undecodable reports whether err says that a codec has refused a stored key or value. Checksums are compared before any codec reads, so the bytes
// are those that were written, and the next attempt would fail as well.
func Undecodable(err error) bool { return errors.As(err, new(decodeError)) }

// asDamage marks what a reader says about the bytes of a section as ErrDamaged: reading them again would not help.
func asDamage(err error) error {
	if err == nil || errors.Is(err, ErrDamaged) || errors.As(err, new(*DiskError)) {
		return err
	}
	return fmt.Errorf("%w: %w", ErrDamaged, err)
}
