package reconcile

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/weirstream/weir/connectors/internal/readback"
)

// This file is the first stage of a round (round.go). A goroutine reads and parses the topics. The writer's goroutine adds each page of
// messages to the entries, and records the unread offsets, from which a restored job continues.

// pagesAhead is how many pages may wait for the writer.
const pagesAhead = 4

// reader reads and parses topics on a goroutine of its own.
type reader struct {
	pages chan page
	err   error // valid once pages is closed
	stop  context.CancelFunc
}

// page has consecutive messages of one partition, and the range of that partition's offsets that is still unread.
type page struct {
	messages []message
	rest     readback.Extent
}

type message struct {
	Change
	target, key, source string
	problem             string // why it has no Change
}

func (r *Reconciler) startReader() {
	topics := map[string]string{} // by target
	for name, p := range r.Repairs {
		topics[name] = p.Topic
	}
	ctx, stop := context.WithCancel(context.Background())
	rd, unread := &reader{pages: make(chan page, pagesAhead), stop: stop}, slices.Clone(r.Round.Unread)
	r.reader = rd
	// It ends with the extents, or in Close, which takes its remaining pages.
	go func() {
		defer close(rd.pages)
		rd.err = r.Cluster.ReadExtents(ctx, unread, func(messages []readback.Message, rest readback.Extent) {
			rd.pages <- page{parseMessages(messages, topics), rest}
		})
	}()
}

// parseMessages skips the messages of other targets than those in topics.
func parseMessages(messages []readback.Message, topics map[string]string) (all []message) {
	for _, m := range messages {
		name, columns := parseKey(string(m.Key))
		if topics[name] != m.Topic {
			continue
		}
		c, err := parseValue(m.Value)
		parsed := message{Change: c, target: name, source: m.Source}
		if err != nil {
			parsed.problem = fmt.Sprintf("the message at offset %d of its partition %d is not a change", m.Offset, m.Partition)
		} else if columns > 0 {
			parsed.key = string(m.Key)
		}
		all = append(all, parsed)
	}
	return all
}

// Close stops reading.
func (r *Reconciler) Close() {
	if r.reader != nil {
		r.reader.stop()
		for open := true; open; {
			_, open = <-r.reader.pages
		}
		r.reader = nil
	}
}

// read adds up one page, and reports whether there was one.
func (r *Reconciler) read() (bool, error) {
	if r.reader == nil {
		r.startReader()
	}
	select {
	case next, open := <-r.reader.pages:
		if !open {
			return true, r.endReading()
		}
		r.addUp(next)
		return true, nil
	default:
		return false, nil
	}
}

func (r *Reconciler) addUp(next page) {
	for _, m := range next.messages {
		switch p := r.Repairs[m.target]; {
		case p == nil || p.Round == 0:
		case m.problem != "":
			p.Unknown = m.problem
		default:
			p.Foreign = p.Foreign || m.source != "" && !slices.Contains(r.Sources, m.source)
			p.Unmarked = p.Unmarked || m.source == "" && !r.Targets[m.target].Claimed
			unmatched := false // the message changes a row that its key has not had
			r.update(p, m.key, m.Change, func(e *entry, c Change) {
				unmatched = unmatched || (c.Before != "" || c.Replaces) && e.Read.Last == "" && !e.Read.Sum.has(c.Before)
				p.add(&e.Read, m.key, c)
			})
			if unmatched && hasKeyOf(&p.Table, m.key) {
				r.index(m.target, m.key, m.Change, 0)
			}
		}
	}
	for i, e := range r.Round.Unread {
		if e.Topic == next.rest.Topic && e.Partition == next.rest.Partition {
			r.Round.Unread[i] = next.rest
		}
	}
}

// endReading begins the next stage, or leaves out a topic that cannot be read, so that a new reader continues with the others.
func (r *Reconciler) endReading() error {
	err := r.reader.err
	r.Close()
	if err == nil {
		r.Round.Stage, r.Round.Unread = deleting, nil
	}
	refusal, ok := errors.AsType[*readback.UnreadableError](err)
	if !ok {
		return err
	}
	r.Round.Unread = slices.DeleteFunc(r.Round.Unread, func(e readback.Extent) bool { return e.Topic == refusal.Topic })
	for _, p := range r.Repairs {
		if p.Round != 0 && p.Topic == refusal.Topic {
			p.Unknown = fmt.Sprintf("it cannot be read (%v)", refusal.Err)
		}
	}
	return nil
}
