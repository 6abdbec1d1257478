package pipeline

import (
	"fmt"
	"regexp"
	"slices"
	"strings"

	"github.com/weirstream/weir/connectors/database"
	"github.com/weirstream/weir/connectors/internal/replica"
)

// splitList splits a list of patterns at the commas that are not within brackets.
func splitList(list string) (all []string) {
	depth, from := 0, 0
	for i := 0; i <= len(list); i++ {
		switch {
		case i == len(list), list[i] == ',' && depth == 0:
			if item := strings.TrimSpace(list[from:i]); item != "" {
				all = append(all, item)
			}
			from = i + 1
		case list[i] == '\\' && i+1 < len(list):
			i++
		case strings.IndexByte("([{", list[i]) >= 0:
			depth++
		case strings.IndexByte(")]}", list[i]) >= 0:
			depth--
		}
	}
	return all
}

// splitPattern returns the regular expressions between the dots of a pattern. In Flink CDC, an escaped dot matches any character.
func splitPattern(pattern string) []string {
	const anyCharacter = "\x00"
	parts := strings.Split(strings.ReplaceAll(pattern, `\.`, anyCharacter), ".")
	for i := range parts {
		parts[i] = strings.ReplaceAll(parts[i], anyCharacter, ".")
	}
	return parts
}

// route is a rule of the section "route".
type route struct {
	source       *regexp.Regexp
	sink, symbol string
}

type router struct {
	routes     []route
	firstMatch bool
	twoParts   bool // the sink's tables are database.table
	findings   *mistakes
}

var groupReference = regexp.MustCompile(`\$(\d)`)

// compilePatterns returns an expression that matches the ids of the tables that a list of patterns selects.
func compilePatterns(list string) (*regexp.Regexp, error) {
	var alternatives []string
	for _, pattern := range splitList(list) {
		alternatives = append(alternatives, strings.Join(splitPattern(pattern), `\.`))
	}
	return regexp.Compile("^(?:" + strings.Join(alternatives, "|") + ")$")
}

// readPattern reads the tables of a rule. It returns nil after a mistake.
func (s *source) readPattern(k *keys) *regexp.Regexp {
	list := k.required("source-table")
	for _, one := range splitList(list) {
		if parts := splitPattern(one); len(parts) == 3 && !s.withDatabase && !strings.Contains(parts[1], "|") {
			k.failf("source-table", "'source-table': %s would match no table; write schema.table, or set table-id.include-database", one)
		}
	}
	pattern, err := compilePatterns(list)
	if err != nil {
		k.failf("source-table", "'source-table': %v", err)
	}
	return pattern
}

func (d *definition) readRoute(k *keys) {
	rule := route{source: d.readPattern(k), sink: k.required("sink-table"), symbol: k.text("replace-symbol", "")}
	k.text("description", "") // it is for readers of the file
	groups := groupReference.FindAllStringSubmatch(rule.sink, -1)
	switch {
	case rule.source == nil || rule.sink == "":
	case rule.symbol == "" && groups != nil:
		if slices.ContainsFunc(groups, func(g []string) bool { return int(g[1][0]-'0') > rule.source.NumSubexp() }) {
			k.failf("sink-table", "'sink-table' refers to a group that 'source-table' lacks")
		}
	case d.twoParts && strings.Count(rule.sink, ".") != 1:
		k.failf("sink-table", "'sink-table' must be database.table")
	}
	d.routes = append(d.routes, rule)
	k.finish()
}

// tableID is the name that routes match.
func (s *source) tableID(name database.TableName) string {
	if s.withDatabase {
		return s.database + "." + name.Schema + "." + name.Name
	}
	return name.Schema + "." + name.Name
}

// targets returns the sink's tables for a table of the source.
func (d *definition) targets(name database.TableName) (all []replica.Name, err error) {
	id := d.tableID(name)
	for _, r := range d.routes {
		if !r.source.MatchString(id) || d.firstMatch && all != nil {
			continue
		}
		template := r.sink
		if r.symbol == "" {
			template = r.source.ReplaceAllString(id, groupReference.ReplaceAllString(r.sink, "$${$1}"))
		}
		parts := strings.Split(template, ".")
		if d.twoParts && len(parts) != 2 || slices.Contains(parts, "") {
			return nil, fmt.Errorf("%s is routed to %s, which is not database.table", id, template)
		}
		for i := 0; i < len(parts) && r.symbol != ""; i++ {
			parts[i] = strings.ReplaceAll(parts[i], r.symbol, name.Name)
		}
		last := len(parts) - 1
		if to := (replica.Name{Database: strings.Join(parts[:last], "."), Table: parts[last]}); !slices.Contains(all, to) {
			all = append(all, to)
		}
	}
	switch {
	case all != nil:
		return all, nil
	case d.withDatabase && d.twoParts:
		return nil, fmt.Errorf("%s has three parts, and the sink's tables have two: add a route for it, or unset table-id.include-database", id)
	case d.withDatabase:
		name.Schema = d.database + "." + name.Schema
	}
	return []replica.Name{{Database: name.Schema, Table: name.Name}}, nil
}
