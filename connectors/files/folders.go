package files

import (
	"fmt"
	"strings"
	"time"

	"github.com/weirstream/weir/flow"
)

// FolderBy writes each record into the folder that key returns, under the sink's directory and under the folder of
// FolderByTime. The name may contain slashes. A name that is absolute, or has a segment that is empty or starts with a
// dot, fails the job; use Partition to escape arbitrary values. Subtasks call key concurrently. T must be the sink's
// record type.
func FolderBy[T any](key func(v *T) string) SinkOption { return func(o *sinkOptions) { o.key = key } }

// FolderByTime writes each record into a folder for its event time, or for the processing time if it has none. The
// folder is named after the start of the period of the given size, in UTC, formatted with a layout of package time:
// FolderByTime(time.Hour, "dt=2006-01-02/hour=15").
func FolderByTime(size time.Duration, layout string) SinkOption {
	return func(o *sinkOptions) { o.period, o.layout = size, layout }
}

// Partition returns the folder name "name=value" as Hive, Spark and Flink write it. Characters that are special in
// paths are escaped as %XX.
func Partition(name, value string) string {
	var b strings.Builder
	for i, s := range [...]string{name, value} {
		if i > 0 {
			b.WriteByte('=')
		}
		for _, c := range []byte(s) {
			if c < ' ' || c == 0x7f || strings.IndexByte(`"#%'*/:=?\{}[]^`, c) >= 0 {
				fmt.Fprintf(&b, "%%%02X", c)
			} else {
				b.WriteByte(c)
			}
		}
	}
	return b.String()
}

// folder is where a record goes.
type folder struct {
	period flow.Time // its start; 0 without FolderByTime
	key    string
}

func (w *writer[T]) folderOf(v *T, t flow.Time) (f folder) {
	if size := flow.Duration(w.options.period); size > 0 {
		if t == flow.MinTime || t == flow.MaxTime {
			t = w.ctx.Clock.Now()
		}
		f.period = t - (t%size+size)%size
	}
	if w.key != nil {
		f.key = w.key(v)
	}
	return f
}

// nameOf is the path of a folder below the sink's directory.
func (o *sinkOptions) nameOf(f folder) string {
	if o.period == 0 {
		return f.key
	}
	name := f.period.Std().UTC().Format(o.layout)
	if f.key == "" {
		return name
	}
	return name + "/" + f.key
}

// maxSegment is the longest name of a folder that file systems take, in bytes.
const maxSegment = 255

// checkFolder keeps records within the sink's directory, and out of folders that readers skip.
func checkFolder(name string) error {
	for segment := range strings.SplitSeq(name, "/") {
		if name != "" && (segment == "" || segment[0] == '.' || len(segment) > maxSegment || strings.ContainsAny(segment, "\x00\\")) {
			return fmt.Errorf("files: %.300q cannot be a folder: a segment has 1 to %d bytes, no backslash, and no dot at its start; Partition escapes a value", name, maxSegment)
		}
	}
	return nil
}

func checkFolders[T any](o *sinkOptions) error {
	if key, fits := o.key.(func(*T) string); o.key != nil && (!fits || key == nil) {
		return fmt.Errorf("files: FolderBy has a %T, and this sink needs a %T that is not nil", o.key, key)
	}
	if m := o.marker; m != nil && (m.Delay < 0 || strings.ContainsAny(m.Name, `/\`)) {
		return fmt.Errorf("files: a Marker has a Name without slashes and a Delay that is not negative, and not %q and %v", m.Name, m.Delay)
	}
	if o.period == 0 && o.layout == "" {
		return nil
	}
	first := o.nameOf(folder{})
	if o.period < time.Millisecond || first == o.nameOf(folder{period: flow.Duration(o.period)}) {
		return fmt.Errorf("files: FolderByTime(%v, %q) does not give each period its own name; write the layout as in \"2006-01-02/15\"", o.period, o.layout)
	}
	return checkFolder(first)
}
