package accum

import (
	"reflect"
	"slices"
	"unsafe"

	"github.com/weirstream/weir/codec"
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/operators"
	"github.com/weirstream/weir/sql/aggregate"
	"github.com/weirstream/weir/sql/exec/opspec"
)

// valueExpiry applies a time to live to the single values inside a group, such as those of COUNT(DISTINCT). Each value
// has a stamp: the processing time of its last row. The stamps of an aggregate are an extra field of the group.
//
// An idle group expires as a whole. For a busy one, the operator calls Expire a few times in each time to live
// (opstate.TTLSteps), which scans all stamps. So values need no timers.
type valueExpiry struct {
	expirers []aggregate.Expirer // by aggregate, nil for one without values; the slice is nil if no value expires
	offsets  []uintptr           // of each aggregate's aggregate.Stamps in a group
	Now      flow.Time           // the access time of the current rows
}

var stampsCodec = codec.MustFor[aggregate.Stamps]()

// ExpireValues makes room for stamps in each group. It must be called before the first group is made.
func (a *Aggregator) ExpireValues() {
	if !slices.ContainsFunc(a.Specs, opspec.Aggregate.HasValues) {
		return
	}
	e := valueExpiry{expirers: make([]aggregate.Expirer, len(a.Specs)), offsets: make([]uintptr, len(a.Specs))}
	fields := slices.Collect(a.GroupType.Fields())
	for i, s := range a.Specs {
		if s.HasValues() { // its accumulator is fields[i+1], because the header comes first
			fields = append(fields, reflect.StructField{Name: "Stamps" + fields[i+1].Name, Type: reflect.TypeFor[aggregate.Stamps]()})
			a.GroupType = reflect.StructOf(fields)
			e.expirers[i], e.offsets[i] = s.Func.NewExpirer(), a.GroupType.Field(len(fields)-1).Offset
		}
	}
	a.ValueTTL = e
}

// stamps returns the stamps of aggregate i in a group, or nil if its values do not expire.
func (a *Aggregator) stamps(group unsafe.Pointer, i int) *aggregate.Stamps {
	if a.ValueTTL.expirers == nil || a.ValueTTL.expirers[i] == nil {
		return nil
	}
	return (*aggregate.Stamps)(unsafe.Add(group, a.ValueTTL.offsets[i]))
}

// addStamped adds rows to aggregate i, and renews the stamps of their values if those expire.
func (a *Aggregator) addStamped(i int, groups []unsafe.Pointer, rows []int32, ops []operators.Op) {
	f, expires := a.Specs[i].Func, a.ValueTTL.expirers != nil && a.ValueTTL.expirers[i] != nil
	// Forgotten counts the rows of a MIN or MAX whose values have expired. Their retractions may still come, and Stamp
	// must cancel each before the next row is added. Otherwise the whole batch is added first.
	rowByRow := expires && slices.ContainsFunc(groups, func(group unsafe.Pointer) bool { return a.stamps(group, i).Forgotten > 0 })
	if !rowByRow {
		f.Add(groups, a.Offsets[i], a.Args[i], rows, ops)
	}
	if !expires {
		return
	}
	for k, r := range rows {
		if rowByRow {
			f.Add(groups[k:k+1], a.Offsets[i], a.Args[i], rows[k:k+1], ops)
		}
		a.ValueTTL.expirers[i].Stamp(unsafe.Add(groups[k], a.Offsets[i]), a.stamps(groups[k], i), a.Args[i], int(r), a.ValueTTL.Now)
	}
}

// Expire forgets the values of a group whose stamp is at most until.
func (a *Aggregator) Expire(group unsafe.Pointer, until flow.Time) {
	for i, e := range a.ValueTTL.expirers {
		if e != nil {
			e.Expire(unsafe.Add(group, a.Offsets[i]), a.stamps(group, i), until, a.ValueTTL.Now)
		}
	}
}

// appendStamps encodes the stamps of aggregate i in a group, if it has any. They are stored after its accumulator.
func (a *Aggregator) appendStamps(buf []byte, group unsafe.Pointer, i int) ([]byte, error) {
	if s := a.stamps(group, i); s != nil {
		return stampsCodec.Append(buf, s)
	}
	return buf, nil
}

// readStamps reads what appendStamps has written. If the restored job has no time to live, the stamps are read and
// discarded.
func (a *Aggregator) readStamps(buf []byte, group unsafe.Pointer, i int) ([]byte, error) {
	if len(buf) == 0 {
		return nil, nil
	}
	s := a.stamps(group, i)
	if s == nil {
		s = new(aggregate.Stamps)
	}
	return stampsCodec.Read(buf, s)
}
