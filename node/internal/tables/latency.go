package tables

import (
	"slices"

	"github.com/weirstream/weir/checkpoint"
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/internal/cdcprogress"
	"github.com/weirstream/weir/web"
)

// Latency is the time until queries could read a checkpoint: from the last commit of its captured databases, or else from its start.
func (r *Reader) Latency(location string) (*web.Latency, error) {
	m, err := checkpoint.LoadAt(r.store, location)
	if err != nil {
		return nil, err
	}
	l := &web.Latency{Millis: int64(m.Completed - m.Started), At: m.Started}
	for _, s := range m.Sources {
		for _, p := range progressOf(s) {
			if lag := lagOf(p, m); lag > l.Millis {
				l.Millis, l.Committed = lag, flow.Time(p.Committed)
			}
		}
	}
	return l, nil
}

// progressOf has the progress of each split of a source.
func progressOf(s checkpoint.SourceState) (all []cdcprogress.Progress) {
	splits := slices.Clone(s.Pending)
	for _, r := range s.Readers {
		splits = append(splits, r.Splits...)
	}
	for _, split := range splits {
		p, _ := cdcprogress.Of(split.State) // other sources have the zero Progress, which is complete
		all = append(all, p)
	}
	return all
}

// lagOf is web.TableCheckpoint.Lag for one split; 0 if it is not known.
func lagOf(p cdcprogress.Progress, m *checkpoint.Manifest) int64 {
	if p.Lag <= 0 {
		return 0
	}
	return p.Lag + int64(m.Completed-m.Started) // the source has measured it up to the barrier
}
