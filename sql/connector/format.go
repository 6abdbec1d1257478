package connector

import (
	"fmt"
	"strings"

	"github.com/weirstream/weir/internal/plugins"
	"github.com/weirstream/weir/internal/secret"
	"github.com/weirstream/weir/sql/formats"
)

// FormatSpec declares a format: how the bytes of a message, or a line of a file, become rows and back.
type FormatSpec struct {
	// Name is the value of 'format', 'key.format' or 'value.format'.
	Name        string
	Description string
	// Options have keys without the format's name: a user writes "quote" as 'csv.quote' or 'value.csv.quote'.
	Options []Option
	// MessagesOnly says that files cannot have the format.
	MessagesOnly bool
	// New makes the format. o is scoped to its options.
	New func(t *Table, o *Options) (*formats.Format, error)
}

var formatSpecs = plugins.Set[FormatSpec]{Kind: "formats"}

// RegisterFormat adds a format, which every connector of messages or files then has. The rules are those of Register.
func RegisterFormat(s FormatSpec) {
	plain := make([]Option, len(s.Options))
	for i, d := range s.Options {
		if plain[i] = d; d.Secret { // only with the format's name is the key a secret
			plain[i].Secret = false
			secret.Declare(s.Name + "." + d.Key)
		}
	}
	mustDeclare("format", s.Name, s.New != nil, plain)
	formatSpecs.Add(s.Name, s)
}

// FormatNames returns the names of all formats, sorted.
func FormatNames() []string { return formatSpecs.Names() }

// FindFormat returns the declaration of a format.
func FindFormat(name string) (FormatSpec, error) {
	s, found, err := formatSpecs.Get(name)
	if !found {
		err = fmt.Errorf("there is no format '%s'; %s", name, available(formatSpecs.Names()))
	}
	return s, err
}

// Format makes the format that the option key names. The format's options begin with prefix and its name, as in
// Format("value.format", "value."). The result is nil only with an error.
func (t *Table) Format(key, prefix string) (*formats.Format, error) {
	name := t.Options.String(key)
	if name == "" {
		t.Options.Require(key)
	}
	s, err := FindFormat(name)
	if err != nil {
		if name != "" { // or the errors about its options, which are unknown too, would hide this one
			t.Options.Failf("%w", err)
		}
		return nil, err
	}
	o := t.Options.Scope(prefix + name + ".")
	o.Declare(s.Options...)
	f, err := s.New(t, o)
	if f == nil && err == nil {
		err = fmt.Errorf("the constructor of the format '%s' returned nothing", name)
	}
	if err == nil && strings.HasSuffix(f.Name, "json") {
		f = formats.SkipRegistryHeader(f)
	}
	return f, err
}
