package join

import (
	"encoding/binary"
	"math"
	"slices"

	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/sql/exec/internal/rowstore"
	"github.com/weirstream/weir/sql/exec/rowdata"
)

// This file has the parts of expiry.go for paged sides.

// expire is rowstore.Layout.Expire for the rows of the log.
func (p pagedSide) expire(until flow.Time, expired func(rowstore.Row)) (earliest flow.Time) {
	drop := func(rows []storedRow) {
		for _, r := range rows {
			expired(r.Row)
		}
		p.remove(rows)
	}
	if p.j.indexesExpiry() {
		return p.expireByIndex(until, drop)
	}
	for in, positions := range p.inParts(p.log().From("")) {
		rows := p.rowsOf(in, positions)
		if n := slices.IndexFunc(rows, func(r storedRow) bool { return *r.Word(rowstore.TimeWord) > int64(until) }); n >= 0 {
			drop(rows[:n])
			return flow.Time(*rows[n].Word(rowstore.TimeWord))
		}
		drop(rows)
	}
	return flow.MaxTime
}

func (p pagedSide) expireByIndex(until flow.Time, drop func([]storedRow)) (earliest flow.Time) {
	last := len(p.indexes) - 1
	for complete := false; !complete; {
		var serials []int64
		serials, complete = p.serialsIn([]span{intSpan(last, math.MinInt64, int64(until))}, p.classes(), maxLookups)
		for in, positions := range p.withSerials(inArrivalOrder(serials)) {
			drop(p.rowsOf(in, positions))
		}
	}
	earliest = flow.MaxTime
	for _, class := range p.classes() {
		if e := p.index(last).First(class); e.N != 0 {
			earliest = min(earliest, flow.Time(binary.BigEndian.Uint64([]byte(e.Key[len(class):]))^rowdata.SignBit))
		}
	}
	return earliest
}

// scheduleRestoredPages schedules the expiry of the paged rows of restored keys.
func (j *symmetricJoin) scheduleRestoredPages(keys []string) {
	for _, key := range keys {
		v, _ := j.table.GetOrCreate(key)
		j.convertOldPages(key, v)
		for s := range j.side {
			if !v.paged(s) || j.side[s].TTL == 0 {
				continue
			}
			last := flow.MinTime
			for in := range j.pagedSide(key, v, s).all() {
				last = j.scheduleTTL(s, key, &in.sides[s], last)
			}
		}
		j.ctx.State().Trim()
	}
}
