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

// valueExpiry applies a time to live to the values inside a group, by stamping each with its access time. An idle group
// expires as a whole. A busy one is scanned at its first row in each step of the time to live, so a value is visited
// about opstate.TTLSteps times and needs no timer.
type valueExpiry struct {
	expirers []aggregate.Expirer // for each aggregate, or nil; nil as a whole if no value expires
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
		if s.HasValues() {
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

// appendStamps writes what follows accumulator i in its part: its stamps, if it has any.
func (a *Aggregator) appendStamps(buf []byte, group unsafe.Pointer, i int) ([]byte, error) {
	if s := a.stamps(group, i); s != nil {
		return stampsCodec.Append(buf, s)
	}
	return buf, nil
}

// readStamps reads what appendStamps has written. A job without a time to live drops it.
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
