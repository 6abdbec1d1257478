package files

import (
	"errors"
	"fmt"
	"time"

	"github.com/weirstream/weir/connectors/format"
	"github.com/weirstream/weir/connectors/format/avro"
	"github.com/weirstream/weir/connectors/format/parquet"
	"github.com/weirstream/weir/connectors/framing"
	"github.com/weirstream/weir/flow"
)

// Limits and defaults of reading.
const (
	// DefaultSplitSize is the size of a split of a plain file, in bytes. It takes a few seconds to read, so that many
	// readers share a large file evenly and finish at about the same time.
	DefaultSplitSize = 64 << 20
	// DefaultMaxLine is the longest line, in bytes, that is read as a record.
	DefaultMaxLine = 1 << 20
	// maxMaxLine bounds what MaxLine may ask for: each open split may hold so many bytes.
	maxMaxLine = 1 << 30
	// maxPollBytes is how many bytes one Poll reads at most: about a millisecond's worth of decoding or two.
	maxPollBytes = 256 << 10
	// maxContainerPollBytes is the same for Avro, Parquet and Protobuf. It bounds the memory of a batch of wide records.
	maxContainerPollBytes = 8 << 20
	// maxFiles bounds what one source may find, and so the memory of the master and the size of its checkpoints.
	maxFiles = 1_000_000
	// maxSplits bounds the splits of one source, for the same reason.
	maxSplits = 4_000_000
)

// Option configures a source.
type Option func(*options)

type options struct {
	splitSize int64
	maxLine   int
	watch     bool
	comma     byte
	charset   string
	columns   []string
	cells     format.Cells
	schema    string // of Avro
	avro      []avro.Option

	monitor     time.Duration
	recursive   bool
	allowEmpty  bool
	maxLineName string
	missing     string // the advice of MustExist
	match       func(path string) bool
	where       []format.Condition
	rowGroups   func(file *parquet.File, group int) bool
	before      func(file *parquet.File, group int) (flow.Time, bool)
}

// Where skips records that do not satisfy all conditions, like format.Where. Row groups of Parquet files are not read
// at all if their statistics rule out a match.
func Where(conditions ...format.Condition) Option {
	return func(o *options) { o.where = append(o.where, conditions...) }
}

// Recursive also reads subdirectories. Names that start with '_' are skipped, as in Hadoop's tools.
func Recursive() Option { return func(o *options) { o.recursive = true } }

// Match reads only those files of a directory or pattern for whose path keep returns true.
func Match(keep func(path string) bool) Option { return func(o *options) { o.match = keep } }

// AllowEmpty treats a directory without files as empty input. By default that is an error.
func AllowEmpty() Option { return func(o *options) { o.allowEmpty = true } }

// MustExist limits AllowEmpty: a URL without any object under it stays an error for a bounded source, since an object store cannot tell
// an empty directory from a mistyped one. advice, which must not be empty, ends the error's text.
func MustExist(advice string) Option { return func(o *options) { o.missing = advice } }

// Monitor is like Watch, for a location that receives complete files. It is listed at about the given interval, rounded
// to seconds, and the last line of a new file is read at once, even without a line ending.
func Monitor(interval time.Duration) Option {
	return func(o *options) { o.watch, o.monitor = true, max(interval, time.Second) }
}

// SplitSize sets the size of the splits of a plain file, in bytes. The default is DefaultSplitSize.
func SplitSize(bytes int64) Option { return func(o *options) { o.splitSize = bytes } }

// MaxLine sets the maximum length of a line or CSV record, in bytes. The default is DefaultMaxLine. A longer one is
// rejected, and reading continues after it.
func MaxLine(bytes int) Option { return func(o *options) { o.maxLine = bytes } }

// NamedMaxLine is MaxLine for programs whose users know the limit by another name, which errors then use.
func NamedMaxLine(bytes int, name string) Option {
	return func(o *options) { o.maxLine, o.maxLineName = bytes, name }
}

// Watch makes the source unbounded. For as long as the job runs, it looks for new files, and for lines appended to
// plain files.
//
//   - A new file is read once two consecutive discoveries find the same size and modification time, or if it keeps
//     growing.
//   - A last line without a line ending is read once the file has been unchanged for a minute.
//   - A log that is rotated, by renaming or truncating it, is read on from its position, and the new file from its
//     start.
//   - An object in a bucket is read once, as soon as it is seen.
//   - A file that is missing for a while and returns unchanged is not read again. It is remembered for an hour, and for
//     as long as the path has no files at all.
//
// Compressed files should be written under a hidden name or one that ends in ".inprogress", and renamed when they are
// complete.
func Watch() Option { return func(o *options) { o.watch = true } }

// Comma sets the field delimiter of CSV files, for example ';' or '\t'. By default it is detected from the first lines
// of each file, as one of ',', ';', tab and '|'.
func Comma(c byte) Option { return func(o *options) { o.comma = c } }

// Charset sets the character encoding of the files, for example "windows-1252", "iso-8859-15" or "shift_jis". By
// default files are UTF-8, or UTF-16 if their first bytes indicate it, and lines in any other encoding are rejected.
// "binary" passes the bytes of each line through unchanged. A byte-order mark overrides this option.
func Charset(name string) Option { return func(o *options) { o.charset = name } }

// Columns names the columns of CSV files that have no header, in order.
func Columns(names ...string) Option { return func(o *options) { o.columns = names } }

// Decimal sets the decimal separator of numbers in CSV files: ',' for 12,5 and 1.234,5, or '.' for 12.5 and 1,234.5. By
// default it is detected from the first lines of each file, and a number that remains ambiguous is rejected.
func Decimal(sign byte) Option { return func(o *options) { o.cells.Decimal = sign } }

// TimeLayout adds layouts of package time, such as "02/01/2006 15:04", for times in CSV files that format.ParseTime
// does not recognize.
func TimeLayout(layouts ...string) Option {
	return func(o *options) { o.cells.Layouts = append(o.cells.Layouts, layouts...) }
}

// Location sets the time zone of times in CSV files that do not specify one. The default is UTC.
func Location(loc *time.Location) Option { return func(o *options) { o.cells.Location = loc } }

func (o *options) check(k kind) error {
	csv := k == csvRecords
	switch {
	case o.charset != "" && k == containers:
		return errors.New("files: Charset is for text files only")
	case o.splitSize < 1:
		return fmt.Errorf("files: SplitSize(%d) is not positive", o.splitSize)
	case o.maxLine < 1 || o.maxLine > maxMaxLine:
		return fmt.Errorf("files: MaxLine(%d) must be from 1 to %d bytes", o.maxLine, maxMaxLine)
	case o.comma != 0 && !csv:
		return fmt.Errorf("files: Comma(%q) is for CSV files only", o.comma)
	case o.columns != nil && !csv:
		return errors.New("files: Columns is for CSV files only")
	case (o.cells.Decimal != 0 || o.cells.Layouts != nil || o.cells.Location != nil) && !csv:
		return errors.New("files: Decimal, TimeLayout and Location are for CSV files only")
	case o.cells.Decimal != 0 && o.cells.Decimal != ',' && o.cells.Decimal != '.':
		return fmt.Errorf("files: Decimal(%q) is neither ',' nor '.'", o.cells.Decimal)
	}
	if err := format.CheckComma(o.comma); err != nil {
		return fmt.Errorf("files: Comma: %w", err)
	}
	if err := framing.CheckCharset(o.charset); err != nil {
		return fmt.Errorf("files: Charset: %w", err)
	}
	return nil
}
