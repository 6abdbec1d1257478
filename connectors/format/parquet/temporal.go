package parquet

import (
	"fmt"
	"math"
	"reflect"
	"time"
	"unsafe"

	"github.com/parquet-go/parquet-go"
	"github.com/parquet-go/parquet-go/deprecated"
	"github.com/parquet-go/parquet-go/format"
)

// Date is the type of a field that reads SQL's DATE, in days since 1970. A timestamp gives its day in UTC.
type Date int32

// Clock is the type of a field that reads SQL's TIME, in nanoseconds since midnight. A timestamp gives its time of day in UTC. An
// integer without a logical type counts milliseconds, as in Flink.
type Clock int64

var (
	timeType     = reflect.TypeFor[time.Time]()
	durationType = reflect.TypeFor[time.Duration]()
	dateType     = reflect.TypeFor[Date]()
	clockType    = reflect.TypeFor[Clock]()
)

const (
	secondsPerDay = 24 * 60 * 60
	// julianEpoch is the Julian day of 1970-01-01. INT96 counts Julian days.
	julianEpoch = 2440588
)

// instantOf returns the reader of a column of dates or timestamps, or nil for any other.
func instantOf(from parquet.Type) func(v parquet.Value) time.Time {
	switch l := logical(from).(type) {
	case *format.DateType:
		return func(v parquet.Value) time.Time { return time.Unix(int64(v.Int32())*secondsPerDay, 0).UTC() }
	case *format.TimestampType:
		switch l.Unit.Value.(type) {
		case *format.MicroSeconds:
			return func(v parquet.Value) time.Time { return time.UnixMicro(v.Int64()).UTC() }
		case *format.NanoSeconds:
			return func(v parquet.Value) time.Time { return time.Unix(0, v.Int64()).UTC() }
		}
		return func(v parquet.Value) time.Time { return time.UnixMilli(v.Int64()).UTC() }
	}
	if from.Kind() == parquet.Int96 {
		return int96Time
	}
	return nil
}

func int96Time(v parquet.Value) time.Time { return instantOfInt96(v.Int96()) }

func instantOfInt96(x deprecated.Int96) time.Time {
	days, nanos := int64(int32(x[2]))-julianEpoch, int64(x[1])<<32|int64(x[0])
	if days < math.MinInt64/(secondsPerDay*1_000_000) { // Spark's microseconds overflow near their maximum; this undoes it
		return time.UnixMicro(days*secondsPerDay*1_000_000 + nanos/1000).UTC()
	}
	return time.Unix(days*secondsPerDay, nanos).UTC()
}

func timeSetter(from parquet.Type) (setter, bool) {
	read := instantOf(from)
	return func(p unsafe.Pointer, v parquet.Value) error { *(*time.Time)(p) = read(v); return nil }, read != nil
}

// isPlainInteger reports whether a column has integers that mean nothing else.
func isPlainInteger(from parquet.Type) bool {
	_, sized := logical(from).(*format.IntType)
	return (from.Kind() == parquet.Int32 || from.Kind() == parquet.Int64) && (sized || logical(from) == nil)
}

func dateSetter(from parquet.Type) (setter, bool) {
	if _, date := logical(from).(*format.DateType); date || isPlainInteger(from) {
		return wholeSetter(from, dateType), true
	}
	read := instantOf(from)
	return func(p unsafe.Pointer, v parquet.Value) error {
		at := read(v)
		days := at.Truncate(24*time.Hour).Unix() / secondsPerDay
		if days != int64(int32(days)) {
			return outOfRange(at.Format(time.DateTime))
		}
		*(*Date)(p) = Date(days)
		return nil
	}, read != nil
}

func clockSetter(from parquet.Type) (setter, bool) {
	unit, read := time.Millisecond, whole(from)
	switch l := logical(from).(type) {
	case *format.TimeType:
		unit = unitOf(l)
	case *format.DateType:
		return nil, false
	default:
		if instant := instantOf(from); instant != nil {
			return func(p unsafe.Pointer, v parquet.Value) error {
				at := instant(v)
				*(*time.Duration)(p) = at.Sub(at.Truncate(24 * time.Hour))
				return nil
			}, true
		}
		if !isPlainInteger(from) {
			return nil, false
		}
	}
	return func(p unsafe.Pointer, v parquet.Value) error {
		n, _ := read(v)
		if n < 0 || n >= int64(24*time.Hour/unit) {
			return outOfRange(fmt.Sprint(n))
		}
		*(*time.Duration)(p) = time.Duration(n) * unit
		return nil
	}, true
}

// durationSetter reads a time.Duration: a time in its own unit, which may exceed a day, or an integer of nanoseconds.
func durationSetter(from parquet.Type) (setter, bool) {
	of, ok := logical(from).(*format.TimeType)
	if !ok {
		return wholeSetter(from, durationType), isPlainInteger(from)
	}
	unit, read := unitOf(of), whole(from)
	return func(p unsafe.Pointer, v parquet.Value) error {
		n, _ := read(v)
		*(*time.Duration)(p) = time.Duration(n) * unit
		return nil
	}, true
}

func unitOf(t *format.TimeType) time.Duration {
	switch t.Unit.Value.(type) {
	case *format.MicroSeconds:
		return time.Microsecond
	case *format.NanoSeconds:
		return time.Nanosecond
	}
	return time.Millisecond
}
