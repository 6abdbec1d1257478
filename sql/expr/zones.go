package expr

import (
	"cmp"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"
	_ "time/tzdata" // the machine may have no time zones

	"github.com/weirstream/weir/sql/types"
)

// shortZones are the names of three letters that Java knows, and the database of zones does not.
var shortZones = map[string]string{
	"PST": "America/Los_Angeles", "CST": "America/Chicago", "AST": "America/Anchorage", "PNT": "America/Phoenix",
	"PRT": "America/Puerto_Rico", "CNT": "America/St_Johns", "IET": "America/Indiana/Indianapolis", "BET": "America/Sao_Paulo",
	"AGT": "America/Argentina/Buenos_Aires", "ART": "Africa/Cairo", "CAT": "Africa/Harare", "EAT": "Africa/Addis_Ababa",
	"NET": "Asia/Yerevan", "PLT": "Asia/Karachi", "IST": "Asia/Kolkata", "BST": "Asia/Dhaka",
	"VST": "Asia/Ho_Chi_Minh", "CTT": "Asia/Shanghai", "JST": "Asia/Tokyo", "ACT": "Australia/Darwin",
	"AET": "Australia/Sydney", "SST": "Pacific/Guadalcanal", "NST": "Pacific/Auckland", "MIT": "Pacific/Apia",
	"ECT": "Europe/Paris", //nolint:misspell // it is Java's name of the zone
}

// zoneOffset matches +2, GMT+2, UTC-08:00 and GMT+0530.
var zoneOffset = regexp.MustCompile(`^(?:GMT|UTC)?([+-])([01]?\d|2[0-3])(?::?([0-5]\d))?$`)

// zoneOf returns a zone by its name or its offset, or nil if there is no such zone.
func zoneOf(name string) *time.Location {
	if m := zoneOffset.FindStringSubmatch(name); m != nil {
		hours, _ := strconv.Atoi(m[2])   // the pattern has matched digits
		minutes, _ := strconv.Atoi(m[3]) // 0 if they are left out
		seconds := hours*3600 + minutes*60
		if m[1] == "-" {
			seconds = -seconds
		}
		return time.FixedZone(name, seconds)
	}
	if name == "Z" || strings.EqualFold(name, "UTC") || strings.EqualFold(name, "GMT") {
		return time.UTC
	}
	// The caller reports an unknown zone.
	if z, err := time.LoadLocation(cmp.Or(shortZones[name], name)); err == nil && name != "Local" && name != "" {
		return z
	}
	return nil
}

// maxCachedZones is more than the database of zones has names.
const maxCachedZones = 1000

// zoneCache has the zones that one call has used. Loading one reads a file.
type zoneCache map[string]*time.Location

// of returns the zone that argument i names. An unknown zone fails the query; Flink takes it for GMT.
func (c zoneCache) of(r *row, i int) *time.Location {
	name := r.text(i)
	if z := c[name]; z != nil {
		return z
	}
	z := zoneOf(name)
	if z == nil {
		r.call.fail("write a name such as Europe/Paris, or an offset such as GMT+01:00", "%.100q is not a time zone", name)
	}
	if len(c) >= maxCachedZones {
		clear(c)
	}
	c[strings.Clone(name)] = z
	return z
}

// zoneNeutral are the functions of Flink's dialect that treat a TIMESTAMP_LTZ as an instant.
var zoneNeutral = []string{
	"=", "<>", "<", "<=", ">", ">=", "+", "-", "IS NULL", "IS NOT NULL", "CASE", "COALESCE", "IN", "GREATEST", "LEAST",
}

// ReadsZone reports whether the result of c may depend on the session's time zone, apart from its arguments. In doubt it reports true.
func (c *Call) ReadsZone() bool {
	zoned := slices.ContainsFunc(c.Args, func(a Expr) bool { return hasZone(a.Type()) })
	switch {
	case c.Name == "FROM_UNIXTIME", c.Name == "UNIX_TIMESTAMP":
		return true
	case c.Name == "CAST", c.Name == "TRY_CAST":
		return zoned != hasZone(c.T) || zoned && c.T.Kind != types.TimestampLtz
	case zoned:
		return !slices.Contains(zoneNeutral, c.Name) || strings.Contains(c.Detail, ":postgres")
	}
	return hasZone(c.T) && len(c.Args) > 0 && (c.Name != "TO_TIMESTAMP_LTZ" || c.Args[0].Type().IsText())
}
