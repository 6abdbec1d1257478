package cli

import (
	"fmt"
	"maps"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/weirstream/weir/internal/secret"
	"github.com/weirstream/weir/node/registry"
)

// Commands that are printed can be pasted. In the sources they begin with "node", which on many machines is another program; what is
// printed begins with the words by which this binary was called.

// self is how this binary was called.
var self = "node"

// setName takes the names of this binary from the first argument of its process.
func setName(arg string) {
	self = calledAs(arg)
	if name := filepath.Base(arg); arg != "" && plainWord.MatchString(name) {
		programName = name
	}
}

// calledAs is self for the first argument of a process.
func calledAs(arg string) string {
	if arg == "" {
		return "node"
	}
	return quoted(arg)
}

// plainWord needs no quotes in a shell.
var plainWord = regexp.MustCompile(`^[A-Za-z0-9_@%+=:,./-]+$`)

// quoted is one word of a command line.
func quoted(word string) string {
	if plainWord.MatchString(word) {
		return word
	}
	return "'" + strings.ReplaceAll(word, "'", `'\''`) + "'"
}

var (
	commandPattern     *regexp.Regexp
	commandPatternOnce sync.Once
)

// commandNames finds "node" where one of the commands follows. The end of a path such as bin/node is left alone.
func commandNames() *regexp.Regexp {
	commandPatternOnce.Do(func() {
		names := []string{"--help", "completion"}
		for _, c := range command(nil, nil).Commands() {
			names = append(names, regexp.QuoteMeta(c.Name()))
		}
		commandPattern = regexp.MustCompile(`(^|[\s(])node (` + strings.Join(names, "|") + `)\b`)
	})
	return commandPattern
}

// programName is the file name by which this binary was called. Shell completion is registered under it.
var programName = "node"

// hinted has the commands in a text begin as this binary was called.
func hinted(text string) string {
	if self == "node" {
		return text
	}
	return commandNames().ReplaceAllStringFunc(text, func(s string) string { return strings.Replace(s, "node", self, 1) })
}

// hintHelp does so in the help of all commands.
func hintHelp(c *cobra.Command) {
	if self == "node" {
		return
	}
	c.Long, c.Short, c.Example = hinted(c.Long), hinted(c.Short), hinted(c.Example)
	c.Flags().VisitAll(func(f *pflag.Flag) { f.Usage = hinted(f.Usage) })
	c.PersistentFlags().VisitAll(func(f *pflag.Flag) { f.Usage = hinted(f.Usage) })
	for _, sub := range c.Commands() {
		hintHelp(sub)
	}
}

// commandLine is a command of this binary that can be pasted.
func commandLine(words ...string) string {
	out := []string{self}
	for _, w := range words {
		out = append(out, quoted(w))
	}
	return strings.Join(out, " ")
}

// flagWords are the flags that were given to c and that want lets through, as they can be given again. Secrets are hidden.
func flagWords(c *cobra.Command, want func(f *pflag.Flag) bool) (words []string) {
	c.Flags().Visit(func(f *pflag.Flag) {
		if !want(f) {
			return
		}
		values := []string{f.Value.String()}
		if many, ok := f.Value.(pflag.SliceValue); ok {
			values = many.GetSlice()
		}
		for _, v := range values {
			if f.NoOptDefVal != "" { // its value cannot be a word of its own
				words = append(words, fmt.Sprintf("--%s=%s", f.Name, v))
				continue
			}
			if name, value, ok := strings.Cut(v, "="); ok {
				v = name + "=" + secret.Hide(name, value)
			}
			words = append(words, "--"+f.Name, v)
		}
	})
	return words
}

// paramWords are --param for what differs from the defaults.
func paramWords(params map[string]string, defaults []registry.Param) (words []string) {
	for _, k := range slices.Sorted(maps.Keys(params)) {
		if !slices.ContainsFunc(defaults, func(p registry.Param) bool { return p.Name == k && p.Default == params[k] }) {
			words = append(words, "--param", k+"="+params[k])
		}
	}
	return words
}
