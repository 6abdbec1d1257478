package files

import (
	"errors"
	"fmt"
	"io"

	"github.com/weirstream/weir/connectors"
	"github.com/weirstream/weir/connectors/framing"
	"github.com/weirstream/weir/flow"
)

// container is an open file of records that is no text. Its positions are its own, but that one with Skip stands for the first
// record of a part that begins at Pos.
type container[T any] interface {
	// parts are what the file can be divided into; nil for ranges of bytes.
	parts() []span
	// seek goes to a position of the part that ends at to.
	seek(p framing.Position, to int64) error
	position() framing.Position
	// next fills *v, which is zero before. io.EOF is the end of the part, and behind a badRecord reading goes on.
	next(v *T) error
	// BytesRead grows by about the uncompressed size of each record.
	BytesRead() int64
	Close() error
}

// span is a part of a file, from one position to another.
type span struct{ from, to int64 }

// badRecord is a record that does not fit.
type badRecord struct {
	data []byte
	err  error
}

func (b *badRecord) Error() string { return b.err.Error() }
func (b *badRecord) Unwrap() error { return b.err }

// containerReader reads a split of a container.
type containerReader[T any] struct {
	splitReader[T]
	records container[T] // nil if the file cannot be read
}

func (r *reader[T]) openContainer(id string, sr splitReader[T]) (connectors.SplitReader[T], error) {
	c := &containerReader[T]{splitReader: sr}
	if sr.refused != nil {
		r.ctx.DescribeSplit(id, c.info())
		return c, nil
	}
	records, err := r.reading.open(sr.in.file)
	if err == nil {
		c.records = records
		err = records.seek(sr.state.Position, sr.state.end)
	}
	if err != nil {
		c.refuse(sr.state.Position, nil, fmt.Errorf("%w; the file is not read", err))
	}
	r.ctx.DescribeSplit(id, c.info())
	return c, nil
}

func (c *containerReader[T]) Poll(max int, emit func(v *T, t flow.Time)) (connectors.Status, flow.Time, error) {
	if c.refused != nil {
		return connectors.SplitDone, flow.MaxTime, c.reject(*c.refused, nil)
	}
	var zero T
	for until := c.records.BytesRead() + maxContainerPollBytes; max > 0 && c.records.BytesRead() < until; max-- {
		at := c.records.position()
		c.v, c.offset = zero, at.Pos
		err := c.records.next(&c.v)
		if err == nil {
			if c.wanted() {
				emit(&c.v, flow.MinTime)
			}
			continue
		}
		switch bad, isBad := errors.AsType[*badRecord](err); {
		case err == io.EOF:
			return connectors.SplitDone, flow.MaxTime, c.in.verifyEnd(c.state.print)
		case isBad:
			if err := c.reject(connectors.Reject{Offset: at.Pos, Reason: err.Error()}, bad.data); err != nil {
				return connectors.More, flow.MinTime, err
			}
		default:
			err = fmt.Errorf("%w; the rest of this part of the file is not read", err)
			return connectors.SplitDone, flow.MaxTime, c.reject(connectors.Reject{Offset: at.Pos, Reason: err.Error()}, nil)
		}
	}
	return connectors.More, flow.MinTime, nil
}

func (c *containerReader[T]) Position() []byte {
	s := c.state
	if c.refused == nil {
		s.Position = c.records.position()
	}
	return s.encode()
}

func (c *containerReader[T]) Close() error {
	var err error
	if c.records != nil {
		err = c.records.Close()
	}
	return errors.Join(err, c.splitReader.Close())
}
