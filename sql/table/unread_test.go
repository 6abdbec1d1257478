package table_test

import (
	"cmp"
	"maps"
	"slices"
	"strings"
	"testing"

	"github.com/weirstream/weir/sql/ast"
	"github.com/weirstream/weir/sql/connector"
	"github.com/weirstream/weir/sql/parser"
)

// usable has options with which each constructor reads on to its end. No constructor connects.
var usable = map[string]map[string]string{
	"kafka":        {"topic": "t", "format": "json"},
	"upsert-kafka": {"topic": "t", "key.format": "json", "value.format": "json"},
	"filesystem":   {"path": "/nowhere", "format": "csv"},
	"kinesis":      {"stream": "s", "aws.region": "eu-west-1", "format": "json"},
	"rabbitmq":     {"queue": "q", "format": "json"},
	"redis":        {"format": "json"},
}

// samples returns values for an option: all its choices, or one of its type.
func samples(d connector.Option) []string {
	switch {
	case d.Choices != nil:
		return d.Choices
	case d.Type == connector.Bool:
		return []string{"true", "false"}
	case strings.HasSuffix(d.Key, "format"):
		return []string{"json"}
	}
	return []string{cmp.Or(d.Default, "1")}
}

// reads reports whether a constructor reads key when the table has these options.
func reads(t *testing.T, key string, options ...map[string]string) bool {
	parsed, err := parser.Parse("CREATE TABLE t (a INT, b STRING, PRIMARY KEY (a) NOT ENFORCED) PARTITIONED BY (b)")
	if err != nil {
		t.Fatal(err)
	}
	def, all := parsed[0].Statement.(*ast.CreateTable), map[string]string{}
	for _, o := range options {
		maps.Copy(all, o)
	}
	for k, v := range all {
		def.Options = append(def.Options, ast.Option{Key: k, Value: v})
	}
	read := true
	// The samples need not be valid: a constructor reads invalid options too.
	_, _ = connector.New([]string{"t"}, def, connector.Env{Ignored: func(keys []string, _ string) {
		read = read && !slices.Contains(keys, key)
	}})
	return read
}

// checkUsed fails for each declared option that is not read in any context, and is not ignored with a reason.
func checkUsed(t *testing.T, owner, prefix string, declared []connector.Option, bases ...map[string]string) {
	contexts := []map[string]string{nil}
	for _, d := range declared {
		for _, v := range samples(d) {
			contexts = append(contexts, map[string]string{prefix + d.Key: v})
		}
	}
	for _, d := range declared {
		if d.Ignored && d.Description == "" {
			t.Errorf("%s: '%s' is ignored without a reason: use connector.IgnoredBecause", owner, d.Key)
		}
		if d.Ignored || d.Conditional || strings.Contains(d.Key, "*") { // the last two are refused or reported unless they are read
			continue
		}
		key, used := prefix+d.Key, false
		own := map[string]string{key: samples(d)[0]}
		for _, base := range bases {
			used = used || slices.ContainsFunc(contexts, func(c map[string]string) bool { return reads(t, key, base, c, own) })
		}
		if !used {
			t.Errorf("%s: the constructor never reads '%s': read it there, or declare it with connector.IgnoredBecause", owner, d.Key)
		}
	}
}

// Every option in the reference has an effect, or says why it has none.
func TestReferenceOptionsAreUsed(t *testing.T) {
	baseOf := func(name string) map[string]string {
		spec, err := connector.Find(name)
		if err != nil {
			t.Fatal(err)
		}
		base := map[string]string{"connector": name}
		for _, d := range spec.Options {
			if d.Required {
				base[d.Key] = samples(d)[0]
			}
		}
		maps.Copy(base, usable[name])
		return base
	}
	for _, name := range connector.Names() {
		spec, _ := connector.Find(name)
		bases := []map[string]string{baseOf(name)}
		for _, other := range append(slices.Clone(spec.Aliases), spec.Name) {
			bases = append(bases, baseOf(other))
		}
		checkUsed(t, "connector "+name, "", spec.Options, bases...)
	}
	for _, name := range connector.FormatNames() {
		spec, _ := connector.FindFormat(name)
		messages, files := baseOf("kafka"), baseOf("filesystem")
		messages["format"], files["format"] = name, name
		checkUsed(t, "format "+name, name+".", spec.Options, messages, files)
	}
}
