package reconcile

import (
	"cmp"
	"encoding/json"
	"maps"
	"slices"
)

// This file has the arithmetic of a repair. To add messages up, each old row counts as -1, and each new row as +1. For example, an insert
// of A and an update from A to B add up to B. If the table has C under that key, the correction is an update from B to C.
//
// Some readers of a topic add its messages up in this way, and others keep only the last message of each key. A tally tracks both views, so
// that corrections can serve both kinds of reader.

// Change is the content of a message: two JSON objects, of which either may be empty for none.
type Change struct {
	Before, After string
	// Replaces says that the message has no old row, or only its key. It stands for all rows of that key.
	Replaces bool
}

// fieldsOf returns the members of a JSON object that are not null.
func fieldsOf(object string) (fields map[string]json.RawMessage) {
	_ = json.Unmarshal([]byte(object), &fields) // a key in CSV has none
	maps.DeleteFunc(fields, func(_ string, v json.RawMessage) bool { return string(v) == "null" })
	return fields
}

// canonical returns a row in a form that depends neither on the order of its columns nor on those that are null.
func canonical(row string) string {
	text, _ := json.Marshal(fieldsOf(row)) // the values have been parsed
	return string(text)
}

func sameRow(a, b string) bool { return a == b || a != "" && b != "" && canonical(a) == canonical(b) }

// counted is a row with its multiplicity, which may be negative. Copy is the number of the copy that has it, or 0 in a topic.
type counted struct {
	Row  string
	N    int64
	Copy uint64
}

// bag is a multiset of rows. It is never modified in place, because a snapshot of the state may share it.
type bag []counted

func (b bag) plus(c counted) bag {
	if c.Row == "" {
		return b
	}
	at := slices.IndexFunc(b, func(old counted) bool { return old.Copy == c.Copy && sameRow(old.Row, c.Row) })
	if at < 0 {
		return append(slices.Clip(b), c)
	}
	b = slices.Clone(b)
	b[at].N += c.N
	return slices.DeleteFunc(b, func(c counted) bool { return c.N == 0 })
}

func (b bag) without(drop func(counted) bool) bag { return slices.DeleteFunc(slices.Clone(b), drop) }

func (b bag) has(row string) bool {
	return slices.ContainsFunc(b, func(c counted) bool { return c.N > 0 && sameRow(c.Row, row) })
}

// tally is the effect of consecutive messages of one key.
type tally struct {
	Sum  bag
	Last string // the row of a reader that keeps the last message
	// Any says that there was a message, and Replaces that one of them has voided all earlier ones.
	Any, Replaces bool
}

func (t *tally) add(c Change) {
	if c.Replaces {
		t.Sum, t.Replaces, c.Before = nil, true, ""
	}
	t.Sum = t.Sum.plus(counted{Row: c.Before, N: -1}).plus(counted{Row: c.After, N: 1})
	t.Last, t.Any = c.After, true
}

// entry is the state for one key of a target, or for one row if its messages have no key. Its form is stored in checkpoints.
type entry struct {
	Present bag // what the tables have
	// Read has the messages before the offsets at which the round with the number Round began, and Written those after them.
	Round         uint64
	Read, Written tally
	// Without a key, the topic has the row at least Certain times. Advanced has the inserts of Reconciler.Advance.
	Certain  int64
	Advanced bag
}

// topic returns the effect of all messages.
func (e *entry) topic() tally {
	all := e.Read
	if e.Written.Replaces {
		all.Sum = nil
	}
	for _, c := range e.Written.Sum {
		all.Sum = all.Sum.plus(c)
	}
	if e.Written.Any {
		all.Last = e.Written.Last
	}
	return all
}

// difference returns what must be added to have, so that it becomes want.
func difference(have, want bag) (all bag) {
	for _, c := range have {
		all = all.plus(counted{Row: c.Row, N: -c.N})
	}
	for _, c := range want {
		all = all.plus(counted{Row: c.Row, N: c.N})
	}
	return all
}

// correctRow emits the inserts and deletes that turn the rows have into the rows want. That suffices for messages without a key.
func correctRow(have, want bag, emit func(Change)) {
	for _, c := range difference(have, want) {
		for range c.N {
			emit(Change{After: c.Row})
		}
		for range -c.N {
			emit(Change{Before: c.Row})
		}
	}
}

// correctKey emits the changes after which a key has the rows want, both for readers that add messages up and for those that keep the last.
func correctKey(have tally, want bag, emit func(Change)) {
	var added, removed []string
	correctRow(have.Sum, want, func(c Change) {
		if c.After != "" {
			added = append(added, c.After)
		} else {
			removed = append(removed, c.Before)
		}
	})
	last := have.Last
	send := func(before, after string) {
		last = after
		emit(Change{Before: before, After: after})
	}
	for _, row := range added {
		before := ""
		if len(want) > 0 && len(removed) > 0 {
			before, removed = removed[0], removed[1:]
		}
		send(before, row)
	}
	for _, row := range removed {
		send(row, "")
	}
	switch {
	case len(want) > 0 && !want.has(last):
		send(want[0].Row, want[0].Row)
	case len(want) == 0 && last != "":
		send("", last)
		send(last, "")
	}
}

// repeat emits rows as updates that change no sum.
func repeat(rows bag, emit func(Change)) {
	for _, c := range rows {
		for range c.N {
			emit(Change{Before: c.Row, After: c.Row})
		}
	}
}

// correctLast emits at most one change, after which the last message of a key has a row of want, or is a delete if want is empty. It is for
// targets whose readers can only keep the last message.
func correctLast(last string, want bag, emit func(Change)) {
	c := Change{Before: last}
	if len(want) > 0 {
		c.After = want[len(want)-1].Row
	}
	if cmp.Or(c.Before, c.After) != "" && !want.has(last) {
		emit(c)
	}
}
