package timepattern

import (
	"cmp"
	_ "embed" // for zonenames.txt
	"strings"
	"sync"
	"time"
)

// zoneNamesText is the output of testdata/ZoneNames.java. Java searches the names in this order.
//
//go:embed zonenames.txt
var zoneNamesText string

// season is the part of the year that a name stands for.
type season int

const (
	standard season = iota
	daylight
	allYear
	seasons
)

// zoneNames are the names that some zones share.
type zoneNames struct {
	// names are the long and the short name of each season.
	names [2 * seasons]string
	// first is the zone that the names stand for in a text.
	first func() (*time.Location, error)
}

type zoneNameTable struct {
	all  []*zoneNames
	byID map[string]*zoneNames
}

var namedZones = sync.OnceValue(func() (table zoneNameTable) {
	table.byID = map[string]*zoneNames{}
	for line := range strings.Lines(zoneNamesText) {
		fields := strings.Split(line, ";")
		ids := strings.Fields(fields[2*seasons])
		z := &zoneNames{names: [2 * seasons]string(fields)}
		z.first = sync.OnceValues(func() (*time.Location, error) { return time.LoadLocation(ids[0]) })
		table.all = append(table.all, z)
		for _, id := range ids {
			table.byID[id] = cmp.Or(table.byID[id], z) // a later line is that of an alias
		}
	}
	return table
})

// standardOffset returns the offset of t's zone without daylight saving. Some databases give Ireland a negative saving in winter, and
// Java does not.
func standardOffset(t time.Time) int {
	_, offset := t.Zone()
	start, _ := t.ZoneBounds()
	if before := start.Add(-time.Second); !start.IsZero() && before.IsDST() != t.IsDST() {
		if _, previous := before.Zone(); previous < offset {
			return previous
		}
	}
	return offset
}

// zoneName returns the name of t's zone, or "" if it has none.
func zoneName(t time.Time, long bool) string {
	z := namedZones().byID[t.Location().String()]
	if z == nil {
		return ""
	}
	i := 1
	if long {
		i = 0
	}
	if _, offset := t.Zone(); offset != standardOffset(t) {
		i += 2
	}
	return z.names[i]
}

// namedZone is a name in a text. Its offset depends on the date.
type namedZone struct {
	zone   *time.Location
	season season
}

// readZoneName reads any name that Java has for a zone, and prefers those of the local zone. SimpleDateFormat takes the first name that
// fits, and knows none for all year. DateTimeFormatter takes the longest.
func (s *parser) readZoneName() bool {
	size, simple := 0, s.dialect == SimpleDateFormat
	try := func(z *zoneNames, load func() (*time.Location, error)) {
		for i, name := range z.names {
			if len(name) <= size || simple && (size > 0 || season(i/2) == allYear) || !hasPrefixFold(s.rest, name) {
				continue
			}
			if zone, err := load(); err == nil { // the database may lack a zone
				s.named, size = namedZone{zone, season(i / 2)}, len(name)
			}
		}
	}
	if own := namedZones().byID[s.local.String()]; own != nil && s.local != nil {
		try(own, func() (*time.Location, error) { return s.local, nil })
	}
	for _, z := range namedZones().all {
		try(z, z.first)
		if simple && size > 0 {
			break
		}
	}
	s.rest = s.rest[size:]
	return size > 0
}

// offsetAt returns the offset that the name has when the clocks show a time. As in Java, the name of a daylight saving time that
// has been abolished stands for the whole year.
func (n namedZone) offsetAt(clock time.Time) int {
	at := Parsed{Clock: clock}.In(n.zone)
	_, winter := time.Date(sampleYear, time.January, 1, 0, 0, 0, 0, n.zone).Zone()
	_, summer := time.Date(sampleYear, time.July, 1, 0, 0, 0, 0, n.zone).Zone()
	switch saving := max(summer-winter, winter-summer); {
	case n.season == standard:
		return standardOffset(at)
	case n.season == daylight && saving > 0:
		return standardOffset(at) + saving
	}
	_, offset := at.Zone()
	return offset
}

func hasPrefixFold(s, prefix string) bool {
	return len(s) >= len(prefix) && strings.EqualFold(s[:len(prefix)], prefix)
}
