package table

import (
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/weirstream/weir/internal/nearest"
	"github.com/weirstream/weir/sql/ast"
	"github.com/weirstream/weir/sql/types"
)

// options reads the WITH options of a table. It remembers which keys were asked for: those that nobody asked for are unknown.
type options struct {
	connector string
	values    map[string]string
	known     map[string]bool
	prefixes  []string
	errs      []error
}

func newOptions(all []ast.Option) *options {
	o := &options{values: map[string]string{}, known: map[string]bool{}}
	for _, a := range all {
		o.values[a.Key] = a.Value
	}
	return o
}

// has says whether an option was given.
func (o *options) has(key string) bool {
	o.known[key] = true
	_, ok := o.values[key]
	return ok
}

func (o *options) text(key, unless string) string {
	if o.has(key) {
		return o.values[key]
	}
	return unless
}

func (o *options) required(key string) string {
	if !o.has(key) {
		o.fail("the option '%s' is missing: the connector '%s' needs it", key, o.connector)
	}
	return o.values[key]
}

func (o *options) fail(format string, args ...any) {
	o.errs = append(o.errs, fmt.Errorf(format, args...))
}

func (o *options) bool(key string, unless bool) bool {
	if !o.has(key) {
		return unless
	}
	switch strings.ToLower(o.values[key]) {
	case "true":
		return true
	case "false":
		return false
	}
	o.fail("the option '%s' is '%s', and takes 'true' or 'false'", key, o.values[key])
	return unless
}

func (o *options) int(key string, unless, least int64) int64 {
	if !o.has(key) {
		return unless
	}
	n, err := strconv.ParseInt(strings.TrimSpace(o.values[key]), 10, 64)
	if err != nil || n < least {
		o.fail("the option '%s' is '%s', and takes a whole number from %d", key, o.values[key], least)
		return unless
	}
	return n
}

func (o *options) float(key string, unless float64) float64 {
	if !o.has(key) {
		return unless
	}
	f, err := strconv.ParseFloat(o.values[key], 64)
	if err != nil {
		o.fail("the option '%s' is '%s', and takes a number", key, o.values[key])
	}
	return f
}

func (o *options) duration(key string, unless time.Duration) time.Duration {
	if !o.has(key) {
		return unless
	}
	d, err := types.ParseDuration(o.values[key])
	if err != nil {
		o.fail("the option '%s' is '%s': %w", key, o.values[key], err)
	}
	return d
}

func (o *options) size(key string, unless int64) int64 {
	if !o.has(key) {
		return unless
	}
	n, err := parseSize(o.values[key])
	if err != nil {
		o.fail("the option '%s' is '%s': %w", key, o.values[key], err)
	}
	return n
}

func (o *options) oneOf(key, unless string, choices ...string) string {
	v := o.text(key, unless)
	for _, c := range choices {
		if strings.EqualFold(c, v) {
			return c
		}
	}
	o.fail("the option '%s' is '%s', and takes %s", key, v, strings.Join(choices, ", "))
	return unless
}

// char is one character, also as \t or \u0001; 0 if the option is not there.
func (o *options) char(key string, unless byte) byte {
	if !o.has(key) {
		return unless
	}
	v := o.values[key]
	if unquoted, err := strconv.Unquote(`"` + strings.ReplaceAll(v, `"`, `\"`) + `"`); err == nil {
		v = unquoted
	}
	if len(v) != 1 {
		o.fail("the option '%s' is '%s', and takes one ASCII character", key, o.values[key])
		return unless
	}
	return v[0]
}

// pattern is a regular expression for a whole text; nil if the option is not there.
func (o *options) pattern(key string) *regexp.Regexp {
	if !o.has(key) {
		return nil
	}
	pattern, err := regexp.Compile("^(?:" + o.values[key] + ")$")
	if err != nil {
		o.fail("the option '%s': %w", key, err)
	}
	return pattern
}

// below are the options whose keys begin with prefix, without it.
func (o *options) below(prefix string) map[string]string {
	o.prefixes = append(o.prefixes, prefix)
	out := map[string]string{}
	for k, v := range o.values {
		if rest, ok := strings.CutPrefix(k, prefix); ok {
			out[rest] = v
		}
	}
	return out
}

// ignored are options that mean nothing here, because what they tune does not exist.
func (o *options) ignored(keys ...string) {
	for _, k := range keys {
		o.known[k] = true
	}
}

// done reports what is wrong: bad values, and keys that are unknown.
func (o *options) done() error {
	var unknown []string
	for k := range o.values {
		if !o.known[k] && !slices.ContainsFunc(o.prefixes, func(p string) bool { return strings.HasPrefix(k, p) }) {
			unknown = append(unknown, k)
		}
	}
	slices.Sort(unknown)
	for _, k := range unknown {
		o.fail("the connector '%s' has no option '%s'%s", o.connector, k, o.near(k))
	}
	return errors.Join(o.errs...)
}

// near names the option that may be meant; if none is like key, all of them.
func (o *options) near(key string) string {
	all := make([]string, 0, len(o.known))
	for k := range o.known {
		all = append(all, k)
	}
	slices.Sort(all)
	if best := nearest.Of(key, all, len(key)/2); best != "" {
		return "; did you mean '" + best + "'?"
	}
	return "; it has " + strings.Join(all, ", ")
}

// parseSize reads a number of bytes: 128MB, 1 gb, 4096.
func parseSize(text string) (int64, error) {
	s := strings.ToLower(strings.TrimSpace(text))
	digits := strings.TrimRight(s, "abcdefghijklmnopqrstuvwxyz ")
	n, err := strconv.ParseInt(digits, 10, 64)
	if err != nil || n < 0 {
		return 0, errors.New("a size is a number with its unit, such as '128 MB'")
	}
	switch unit := strings.TrimSpace(s[len(digits):]); unit {
	case "", "b", "bytes":
		return n, nil
	case "k", "kb", "kibibytes":
		return n << 10, nil
	case "m", "mb", "mebibytes":
		return n << 20, nil
	case "g", "gb", "gibibytes":
		return n << 30, nil
	case "t", "tb", "tebibytes":
		return n << 40, nil
	default:
		return 0, fmt.Errorf("%q is no unit of size; write KB, MB or GB", unit)
	}
}
