package state

import (
	"bytes"
	"fmt"

	"github.com/weirstream/weir/flow"
)

// loadPieces restores lists that are in runs, or whose type has to be converted. No long list is in memory as a whole.
func (l *lists) loadPieces(r *Restore, now moment) error {
	b, sec := l.b, l.b.section(l.b.operator, l)
	defer func() { b.cutoff = storedCutoff{} }()
	for _, f := range r.filesFor(sec.Name, sec.Format) {
		if r.Kept && f != r.Own {
			continue
		}
		err := f.Pieces(sec.Operator, sec.Name, b.groups.Contains, func(p Piece) (err error) {
			if p.Body, err = r.inFormat(sec.Format, f, p.Section, p.Body); err != nil {
				return err
			}
			if b.cutoff = b.cutoffIn(r, l, p.KeyGroup); p.Continued {
				return asDamage(l.loadContinued(p, now))
			}
			return b.loadBody(l, p.KeyGroup-b.groups.From, p.Body, p.Changed, now)
		})
		if err != nil {
			return err
		}
	}
	return nil
}

func (l *lists) loadContinued(p Piece, now moment) error {
	f, _, rest, err := readHead(p.Body)
	if err != nil {
		return err
	}
	shard := p.KeyGroup - l.b.groups.From
	hash, payload, err := l.b.keys.read(shard, rest)
	if err != nil || p.Changed.Has(hash) {
		return err
	}
	row := l.b.rowOfKey(shard, hash, now)
	defer l.b.keys.tidy(shard, row)
	return l.loadChunk(shard, row, f, payload, now.of(l))
}

// loadChunk moves what the list of row r has so far to its front, and appends the elements of a payload.
func (l *lists) loadChunk(shard int, r uint32, f flags, payload []byte, now flow.Time) error {
	if l.heads[shard].has.has(r) {
		l.shed(shard, r)
	}
	n, rest, err := readLength(bytes.Clone(payload)) // the elements may refer to it
	if err != nil {
		return err
	}
	for v := l.value.New(); n > 0; n-- {
		var stamp flow.Time
		if stamp, rest, err = l.readElement(f, rest, v, now); err != nil {
			return fmt.Errorf("%w: %w", ErrDamaged, err)
		}
		if l.b.cold.news++; !l.b.outlived(l, stamp, now) {
			l.value.Copy(l.push(shard, r, stamp), v)
		}
	}
	if len(rest) > 0 {
		return errStoredEntry
	}
	return nil
}
