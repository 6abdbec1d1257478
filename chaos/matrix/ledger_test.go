//go:build linux

package matrix

import (
	"cmp"
	"encoding/json"
	"fmt"
	"slices"
)

// ledgerEvents last for twenty minutes.
const ledgerEvents = "--param count=600000 --param keys=16"

// series identifies the entries of examples/ledger that the job writes in a fixed order.
type series struct {
	Kind string
	Key  int
}

type entry struct {
	series
	Start, End, Seq, Count, Sum, Mark int64
	Note                              string
}

// ledger has each series in its order.
type ledger map[series][]entry

// wholeLedger is the output of an undisturbed run, which --verify has compared with a sequential computation.
var wholeLedger ledger

func prepareLedger(j *job) {
	j.name = "ledger"
	if wholeLedger == nil {
		j.do("weir run ledger --local --verify --param rate=0 --param output=$DIR/whole " + ledgerEvents)
		wholeLedger = j.readLedger("whole")
	}
}

func (j *job) readLedger(folders string) ledger {
	all := ledger{}
	for _, line := range committed(j.t, j.dir+"/"+folders) {
		var e entry
		must(j.t, json.Unmarshal([]byte(line), &e))
		all[e.series] = append(all[e.series], e)
	}
	for _, entries := range all {
		slices.SortFunc(entries, func(a, b entry) int { return cmp.Or(cmp.Compare(a.Seq, b.Seq), cmp.Compare(a.End, b.End)) })
	}
	return all
}

// checkPrefix checks that each series is the beginning of the undisturbed one.
func (l ledger) checkPrefix() error {
	for s, entries := range l {
		whole := wholeLedger[s]
		if err := difference("entries", entries, whole[:min(len(whole), len(entries))]); err != nil {
			return err
		}
	}
	return nil
}

// exactLedger waits until the current version has extended each series. After an operation it does so twice, because
// the first commit may have only older entries.
func exactLedger(j *job) {
	own := j.expand("out$VERSION")
	rounds := 2
	if len(j.readLedger("out*")) == 0 {
		rounds = 1
	}
	for range rounds {
		before := j.readLedger(own)
		eventually(j.t, "the output has grown, and is exact", func() error {
			after := j.readLedger(own)
			for s := range wholeLedger {
				if s.Kind != "session" && len(after[s]) == len(before[s]) { // a session may last for the whole run
					return fmt.Errorf("%v still has %d entries in %s", s, len(after[s]), own)
				}
			}
			return j.readLedger("out*").checkPrefix()
		})
	}
}

// checkDrainedLedger checks that all timers and windows have fired: each of the three kinds has counted every event.
func checkDrainedLedger(j *job) {
	all, events := j.readLedger("out*"), map[string]int64{}
	for s, entries := range all {
		for _, e := range entries {
			events[s.Kind] += e.Count
		}
		switch s.Kind {
		case "timer", "session": // the last one is cut short
			all[s] = entries[:len(entries)-1]
		case "window": // it spans several splits, which end at different times
			delete(all, s)
		}
	}
	must(j.t, all.checkPrefix())
	if events["window"] != events["timer"] || events["session"] != events["timer"] || events["timer"] < events["receipt"] {
		j.t.Errorf("after a drain, the entries count different events: %v", events)
	}
}
