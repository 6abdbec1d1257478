package connector

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/weirstream/weir/filesystem"
)

// Reference returns a Markdown page, without a title, of everything that this binary has registered: connectors,
// formats, dead-letter destinations, catalogs, providers of models and file systems, with their options.
func Reference() string {
	var p page
	p.printf("## Connectors\n\nEvery table takes these options.\n")
	p.options("", tableOptions)
	var last []string
	for _, s := range specs.All() {
		if slices.Contains(last, s.Name) { // under an alias
			continue
		}
		last = append(last, s.Name)
		p.section(s.Name, s.Description)
		if len(s.Aliases) > 0 {
			p.printf("\nAlso named %s.\n", codes(s.Aliases))
		}
		p.options("", s.Options)
		p.metadata(s.Metadata)
	}
	p.printf("\n## Formats\n\nAfter `key.format` or `value.format`, a format's options begin with `key.` or `value.`.\n")
	for _, s := range formatSpecs.All() {
		if s.MessagesOnly {
			s.Description += " Not for files."
		}
		p.section(s.Name, s.Description)
		p.options(s.Name+".", s.Options)
	}
	p.printf("\n## Dead letters\n\nEvery table with `scan.on-error` takes one of these destinations.\n")
	var letters []Option
	for _, s := range letterSpecs.All() {
		letters = append(letters, s.Options...)
	}
	p.options("", letters)
	p.printf("\n## Catalogs\n")
	for _, s := range catalogSpecs.All() {
		p.section(s.Type, s.Description)
		p.options("", s.Options)
	}
	p.printf("\n## Model providers\n")
	for _, s := range providerSpecs.All() {
		p.section(s.Name, s.Description)
		p.options("", s.Options)
	}
	p.printf("\n## File systems\n\n| URL | also | description |\n|---|---|---|\n")
	for _, s := range filesystem.Schemes() {
		p.row(code(s.Example), codes(s.Aliases), s.Description)
	}
	return p.String()
}

type page struct{ strings.Builder }

func (p *page) printf(format string, args ...any) { fmt.Fprintf(p, format, args...) }

func (p *page) section(name, description string) { p.printf("\n### %s\n\n%s\n", name, description) }

func (p *page) row(cells ...string) {
	for _, c := range cells {
		p.printf("| %s ", strings.ReplaceAll(strings.TrimSpace(c), "|", `\|`))
	}
	p.printf("|\n")
}

func (p *page) options(prefix string, all []Option) {
	head := "\n| option | type | default | description |\n|---|---|---|---|\n"
	for _, d := range all {
		if d.Ignored || d.Refused {
			continue
		}
		kind, fallback := d.Type.String(), code(d.Default)
		switch {
		case d.Choices != nil:
			kind = codes(d.Choices)
		case d.Secret:
			kind = "secret " + kind
		}
		if d.Required {
			fallback = "required"
		}
		p.printf("%s", head)
		head = ""
		p.row(code(prefix+d.Key), kind, fallback, d.Description)
	}
	p.byReason("ignored with a warning", prefix, all, func(d Option) bool { return d.Ignored })
	p.byReason("refused", prefix, all, func(d Option) bool { return d.Refused })
}

// byReason lists some options in a table with a row for each reason.
func (p *page) byReason(title, prefix string, all []Option, selects func(Option) bool) {
	var reasons []string
	keys := map[string][]string{}
	for _, d := range all {
		if !selects(d) {
			continue
		}
		reason := cmp.Or(d.Description, NoEquivalent)
		if keys[reason] == nil {
			reasons = append(reasons, reason)
		}
		keys[reason] = append(keys[reason], prefix+d.Key)
	}
	if len(reasons) > 0 {
		p.printf("\n| %s | reason |\n|---|---|\n", title)
	}
	for _, reason := range reasons {
		p.row(codes(keys[reason]), reason)
	}
}

func (p *page) metadata(all []MetadataColumn) {
	if len(all) > 0 {
		p.printf("\n| metadata | type | access | description |\n|---|---|---|---|\n")
	}
	for _, m := range all {
		access := "read"
		if m.Writable {
			access = "read, write"
		}
		p.row(code(m.Key), code(m.Type), access, m.Description)
	}
}

func code(text string) string {
	if text == "" {
		return ""
	}
	return "`" + text + "`"
}

func codes(all []string) string { return code(strings.Join(all, "`, `")) }
