package table

import (
	"cmp"
	"fmt"
	"net/url"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/weirstream/weir/connectors/files"
	"github.com/weirstream/weir/sql/formats"
	"github.com/weirstream/weir/sql/types"
)

// partitionsIn has the values of the folders name=value in a path. Of two with one name the inner one counts.
func partitionsIn(dir string) map[string]string {
	unescape := func(s string) string {
		if plain, err := url.PathUnescape(s); err == nil {
			return plain
		}
		return s
	}
	values := map[string]string{}
	for segment := range strings.SplitSeq(filepath.ToSlash(dir), "/") {
		if name, value, ok := strings.Cut(segment, "="); ok {
			values[unescape(name)] = unescape(value)
		}
	}
	return values
}

// folderOf makes the function that names the folder of a row: dt=2025-01-31/hour=7.
func (f *filesystem) folderOf(columns []types.Field) func(*fileRow) string {
	at := make([]int, len(f.partitions))
	for i, name := range f.partitions {
		at[i] = indexOf(columns, name)
	}
	return func(r *fileRow) string {
		same := r.folder != ""
		for i, c := range at {
			v := r.batch.Columns[c].Value(columns[c].Type, r.i)
			same = same && columns[c].Type.Comparable() && v == r.partition[i]
			r.partition[i] = v
		}
		if same {
			return r.folder
		}
		segments := make([]string, len(at))
		for i, c := range at {
			text := ""
			if v := r.partition[i]; v != nil {
				text = formats.TextOf(columns[c].Type, v)
			}
			segments[i] = files.Partition(columns[c].Name, cmp.Or(text, f.null))
		}
		r.folder = strings.Join(segments, "/")
		return r.folder
	}
}

// marker reads 'sink.partition-commit.*' and 'partition.time-extractor.*'.
func (f *filesystem) marker(o *options) (m files.Marker, wanted bool) {
	const p = "sink.partition-commit."
	for _, kind := range list(o.text(p+"policy.kind", ""), ",") {
		switch kind {
		case "metastore": // there is none to tell
		case "success-file":
			wanted = true
		case "custom":
			o.fail("'%spolicy.kind' is 'custom', whose class is for the JVM; take 'success-file'", p)
		default:
			o.fail("'%spolicy.kind' is '%s', and takes success-file or metastore", p, kind)
		}
	}
	o.ignored(p+"policy.class", p+"policy.class.parameters", "partition.time-extractor.class")
	o.oneOf("partition.time-extractor.kind", "default", "default")
	m = files.Marker{Name: o.text(p+"success-file.name", ""), Delay: o.duration(p+"delay", 0)}
	m.ProcessingTime = o.oneOf(p+"trigger", "process-time", "process-time", "partition-time") == "process-time"
	x := timeExtractor{table: f, pattern: o.text("partition.time-extractor.timestamp-pattern", ""), formatter: o.text("partition.time-extractor.timestamp-formatter", "")}
	var err error
	if x.zone, err = zoneOf(o.text(p+"watermark-time-zone", "UTC")); err != nil {
		o.fail("'%swatermark-time-zone': %w", p, err)
	}
	if !m.ProcessingTime {
		m.End = x.timeOf
	}
	return m, wanted
}

// zoneOf reads a zone by its name, or as GMT+08:00.
func zoneOf(name string) (*time.Location, error) {
	if at, err := time.Parse("-07:00", strings.TrimLeft(name, "GMTUC")); err == nil {
		_, offset := at.Zone()
		return time.FixedZone(name, offset), nil
	}
	return time.LoadLocation(name)
}

// timeExtractor tells the time of a partition by its values.
type timeExtractor struct {
	table              *filesystem
	pattern, formatter string
	zone               *time.Location
}

// javaLayout turns the usual letters of Java's patterns of times into a layout of package time.
var javaLayout = strings.NewReplacer("yyyy", "2006", "yy", "06", "MMMM", "January", "MMM", "Jan", "MM", "01", "M", "1", "dd", "02", "d", "2",
	"HH", "15", "H", "15", "hh", "03", "h", "3", "mm", "04", "m", "4", "ss", "05", "s", "5", "S", "0", "a", "PM", "XXX", "Z07:00", "'", "")

func (x timeExtractor) timeOf(folder string) (time.Time, error) {
	values, text := partitionsIn(folder), cmp.Or(x.pattern, "$"+x.table.partitions[0])
	// The longest first: $h must not take the front of $hour.
	for _, name := range slices.SortedFunc(slices.Values(x.table.partitions), func(a, b string) int { return len(b) - len(a) }) {
		text = strings.ReplaceAll(text, "$"+name, values[name])
	}
	if strings.Contains(text, x.table.null) { // rows without a time may come until the end of input
		return time.Date(9999, 1, 1, 0, 0, 0, 0, time.UTC), nil
	}
	layouts := []string{"2006-1-2 15:4:5", "2006-1-2"}
	if x.formatter != "" {
		layouts = []string{javaLayout.Replace(x.formatter)}
	}
	for _, layout := range layouts {
		if at, err := time.ParseInLocation(layout, text, x.zone); err == nil {
			return at, nil
		}
	}
	return time.Time{}, fmt.Errorf("%q is no time of the form %s: set 'partition.time-extractor.timestamp-pattern', as in '$dt $hour:00:00', or its 'timestamp-formatter'",
		text, cmp.Or(x.formatter, "yyyy-MM-dd HH:mm:ss"))
}
