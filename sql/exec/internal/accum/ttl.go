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
	expirers []aggregate.Expirer // by aggregate, nil for one without values; the slice is nil if no group has Stamps
	offsets  []uintptr           // of each aggregate's Stamps in a group, or 0
	Now      flow.Time           // the access time of the current rows
}

// Stamps is the extra field of an aggregate whose values expire, or can move to a tree.
type Stamps struct {
	aggregate.Stamps
	// Sweep is nil unless some of the values are in a tree. It is stored after the stamps, so earlier releases refuse such a group.
	Sweep *Sweep
}

// Sweep is the progress of removing the expired values from a tree.
type Sweep struct {
	Began flow.Time // the access time at which the latest sweep began
	From  string    // the key at which it continues, or "" if it has ended
}

var stampsCodec, sweepCodec = codec.MustFor[aggregate.Stamps](), codec.MustFor[Sweep]()

// ExpireValues makes room for stamps in each group. It must be called before the first group is made.
func (a *Aggregator) ExpireValues() {
	needsStamps := func(s opspec.Aggregate) bool { return s.HasValues() || s.Func != nil && s.Func.NewCounts != nil }
	if !slices.ContainsFunc(a.Specs, needsStamps) {
		return
	}
	e := valueExpiry{expirers: make([]aggregate.Expirer, len(a.Specs)), offsets: make([]uintptr, len(a.Specs))}
	fields := slices.Collect(a.GroupType.Fields())
	for i, s := range a.Specs {
		if needsStamps(s) { // its accumulator is fields[i+1], because the header comes first
			fields = append(fields, reflect.StructField{Name: "Stamps" + fields[i+1].Name, Type: reflect.TypeFor[Stamps]()})
			a.GroupType = reflect.StructOf(fields)
			e.offsets[i] = a.GroupType.Field(len(fields) - 1).Offset
		}
		if s.HasValues() {
			e.expirers[i] = s.Func.NewExpirer()
		}
	}
	a.ValueTTL = e
}

// Stamps returns the stamps of aggregate i in a group, or nil if it has no such field.
func (a *Aggregator) Stamps(group unsafe.Pointer, i int) *Stamps {
	if a.ValueTTL.offsets == nil || a.ValueTTL.offsets[i] == 0 {
		return nil
	}
	return (*Stamps)(unsafe.Add(group, a.ValueTTL.offsets[i]))
}

// addStamped adds rows to aggregate i, and renews the stamps of their values if those expire.
func (a *Aggregator) addStamped(i int, groups []unsafe.Pointer, rows []int32, ops []operators.Op) {
	f, expires := a.Specs[i].Func, a.ValueTTL.expirers != nil && a.ValueTTL.expirers[i] != nil
	// Forgotten counts the rows of a MIN or MAX whose values have expired. Their retractions may still come, and Stamp
	// must cancel each before the next row is added. Otherwise the whole batch is added first.
	rowByRow := expires && slices.ContainsFunc(groups, func(group unsafe.Pointer) bool { return a.Stamps(group, i).Forgotten > 0 })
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
		a.ValueTTL.expirers[i].Stamp(unsafe.Add(groups[k], a.Offsets[i]), &a.Stamps(groups[k], i).Stamps, a.Args[i], int(r), a.ValueTTL.Now)
	}
}

// Expire forgets the values of a group whose stamp is at most until.
func (a *Aggregator) Expire(group unsafe.Pointer, until flow.Time) {
	for i, e := range a.ValueTTL.expirers {
		if e != nil {
			e.Expire(unsafe.Add(group, a.Offsets[i]), &a.Stamps(group, i).Stamps, until, a.ValueTTL.Now)
		}
	}
}

// appendStamps encodes the stamps of aggregate i in a group, if it has any. They are stored after its accumulator.
func (a *Aggregator) appendStamps(buf []byte, group unsafe.Pointer, i int) ([]byte, error) {
	s := a.Stamps(group, i)
	if s == nil || s.Sweep == nil && !a.Specs[i].HasValues() {
		return buf, nil
	}
	buf, err := stampsCodec.Append(buf, &s.Stamps)
	if err != nil || s.Sweep == nil {
		return buf, err
	}
	return sweepCodec.Append(buf, s.Sweep)
}

// readStamps reads what appendStamps has written. If the restored job has no time to live, the stamps are read and
// discarded.
func (a *Aggregator) readStamps(buf []byte, group unsafe.Pointer, i int) ([]byte, error) {
	if len(buf) == 0 {
		return nil, nil
	}
	s := a.Stamps(group, i)
	if s == nil {
		s = new(Stamps)
	}
	buf, err := stampsCodec.Read(buf, &s.Stamps)
	if err != nil || len(buf) == 0 {
		return buf, err
	}
	s.Sweep = new(Sweep)
	return sweepCodec.Read(buf, s.Sweep)
}
