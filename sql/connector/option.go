package connector

import (
	"errors"
	"fmt"
	"math"
	"strconv"
	"strings"

	"github.com/weirstream/weir/internal/javaregexp"
	"github.com/weirstream/weir/internal/secret"
	"github.com/weirstream/weir/sql/types"
)

// Type is the type of an option's value.
type Type uint8

// The types of options. Options has a method of the same name for each.
const (
	String   Type = iota
	Bool          // true or false
	Int           // from Option.Min to Option.Max
	Float         //
	Duration      // as Flink writes it: 500 ms, 1 min
	Size          // bytes: 128MB, 1 gb, 4096
	Char          // one ASCII character, also as \t or \u0001
	Pattern       // a regular expression in Java's syntax that must match a whole string
)

// String is the type's name in the reference.
func (t Type) String() string {
	return [...]string{"string", "boolean", "integer", "number", "duration", "size", "character", "regular expression"}[t]
}

// Option declares one key of a WITH clause.
type Option struct {
	// Key may have one *, which stands for any text. 'properties.*' accepts every key with that prefix. With a * in
	// the middle, as in 'fields.*.kind', the option is Conditional.
	Key  string
	Type Type
	// Default is written as a user would write it. Without one, an absent option reads as the zero value.
	Default string
	// Required makes the option's absence an error. See Options.Require for one that is needed only sometimes.
	Required bool
	// Choices are the values of a String that has a fixed set. They match regardless of case.
	Choices []string
	// Min is the smallest value of an Int or a Size. Max is the largest of an Int, unless it is 0.
	Min, Max int64
	// Secret masks the value in SHOW CREATE, the API, logs and errors. Masking goes by the key, in every table.
	Secret bool
	// Conditional refuses the option unless the constructor reads it: for one that only applies with certain others.
	Conditional bool
	// Ignored accepts any value, which has no effect. Description says why: see IgnoredBecause.
	Ignored bool
	// Refused makes any value an error. Description says why: see RefusedBecause.
	Refused bool
	// Advice follows the Choices in the error for another value. It is a clause in lower case.
	Advice string
	// Description is a sentence or two of Markdown for the reference.
	Description string
}

// mustDeclare checks a declaration at registration, and declares its secrets.
func mustDeclare(kind, name string, hasConstructor bool, options []Option) {
	if name == "" || !hasConstructor {
		panic(fmt.Sprintf("connector: the %s '%s' needs a name and a constructor", kind, name))
	}
	seen := map[string]bool{}
	for _, d := range options {
		err := d.check()
		if seen[d.Key] {
			err = errors.New("it is declared twice")
		}
		if err != nil {
			panic(fmt.Sprintf("connector: option '%s' of the %s '%s': %v", d.Key, kind, name, err))
		}
		if seen[d.Key] = true; d.Secret {
			secret.Declare(d.Key)
		}
	}
}

func (d Option) check() error {
	switch wildcards := strings.Count(d.Key, "*"); {
	case d.Key == "" || wildcards > 1:
		return errors.New("a key is a name with at most one *")
	case d.Type > Pattern:
		return errors.New("its type is unknown")
	case d.Required && (d.Default != "" || d.Ignored || d.Refused || d.Conditional || wildcards > 0):
		return errors.New("a required option has no default and no *, and is neither ignored nor conditional")
	case d.Refused && (d.Ignored || d.Description == ""):
		return errors.New("a refused option has a reason, and is not ignored")
	case d.Choices != nil && d.Type != String:
		return errors.New("only strings have choices")
	case d.Default != "":
		if _, err := d.parse(d.Default); err != nil {
			return fmt.Errorf("its default is '%s'%w", d.Default, err)
		}
	}
	return nil
}

// matches reports whether d declares key.
func (d Option) matches(key string) bool {
	before, after, wild := strings.Cut(d.Key, "*")
	if !wild {
		return key == d.Key
	}
	return len(key) >= len(d.Key) && strings.HasPrefix(key, before) && strings.HasSuffix(key, after)
}

// onlyIfRead reports whether the option is refused unless the constructor reads it.
func (d Option) onlyIfRead() bool {
	return d.Conditional || strings.Contains(strings.TrimSuffix(d.Key, "*"), "*")
}

// parse returns a value of the Go type that Options has for d.Type. The error continues "the option 'k' is 'v'".
func (d Option) parse(text string) (any, error) {
	switch d.Type {
	case Bool:
		if lower := strings.ToLower(text); lower == "true" || lower == "false" {
			return lower == "true", nil
		}
		return nil, errors.New(", and takes 'true' or 'false'")
	case Int:
		n, err := strconv.ParseInt(strings.TrimSpace(text), 10, 64)
		if d.Max != 0 && (err != nil || n < d.Min || n > d.Max) {
			return nil, fmt.Errorf(", and takes an integer from %d to %d", d.Min, d.Max)
		} else if err != nil || n < d.Min {
			return nil, fmt.Errorf(", and takes an integer from %d", d.Min)
		}
		return n, nil
	case Float:
		f, err := strconv.ParseFloat(text, 64)
		if err != nil {
			return nil, errors.New(", and takes a number")
		}
		return f, nil
	case Duration:
		return explained(types.ParseDuration(text))
	case Size:
		n, err := ParseSize(text)
		if err == nil && n < d.Min {
			return nil, fmt.Errorf(", and takes a size from %d", d.Min)
		}
		return explained(n, err)
	case Char:
		// A lone backslash stands for itself.
		if unquoted, err := strconv.Unquote(`"` + strings.ReplaceAll(text, `"`, `\"`) + `"`); err == nil {
			text = unquoted
		}
		if len(text) != 1 {
			return nil, errors.New(", and takes one ASCII character")
		}
		return text[0], nil
	case Pattern:
		return explained(javaregexp.Standard(text))
	}
	if d.Choices == nil {
		return text, nil
	}
	for _, c := range d.Choices {
		if strings.EqualFold(c, text) {
			return c, nil
		}
	}
	return nil, fmt.Errorf(", and takes %s", strings.TrimSuffix(strings.Join(d.Choices, ", ")+": "+d.Advice, ": "))
}

func explained[T any](v T, err error) (any, error) {
	if err != nil {
		return nil, fmt.Errorf(": %w", err)
	}
	return v, nil
}

// sizeShifts has the binary logarithm of each unit of size.
var sizeShifts = map[string]int{
	"": 0, "b": 0, "bytes": 0, "k": 10, "kb": 10, "kibibytes": 10, "m": 20, "mb": 20, "mebibytes": 20,
	"g": 30, "gb": 30, "gibibytes": 30, "t": 40, "tb": 40, "tebibytes": 40,
}

// ParseSize reads a number of bytes: 128MB, 1 gb, 4096.
func ParseSize(text string) (int64, error) {
	s := strings.ToLower(strings.TrimSpace(text))
	digits := strings.TrimRight(s, "abcdefghijklmnopqrstuvwxyz ")
	n, err := strconv.ParseInt(digits, 10, 64)
	if err != nil || n < 0 {
		return 0, errors.New("a size is a number with its unit, such as '128 MB'")
	}
	unit := strings.TrimSpace(s[len(digits):])
	shift, ok := sizeShifts[unit]
	if !ok {
		return 0, fmt.Errorf("%q is not a unit of size; write KB, MB or GB", unit)
	}
	if n > math.MaxInt64>>shift {
		return 0, errors.New("the size does not fit 63 bits")
	}
	return n << shift, nil
}
