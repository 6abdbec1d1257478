package pipeline

import (
	"fmt"
	"regexp"
	"slices"
	"strings"

	"github.com/weirstream/weir/connectors/database"
	"github.com/weirstream/weir/connectors/internal/replica"
	"github.com/weirstream/weir/internal/javaregexp"
	"github.com/weirstream/weir/sql/connector"
)

// splitList splits a list of patterns at the commas that are not within brackets.
func splitList(list string) (all []string) {
	depth, from, inClass := 0, 0, false
	for i := 0; i <= len(list); i++ {
		switch {
		case i == len(list), list[i] == ',' && depth == 0 && !inClass:
			if item := strings.TrimSpace(list[from:i]); item != "" {
				all = append(all, item)
			}
			from = i + 1
		case list[i] == '\\' && i+1 < len(list):
			i++
		case inClass || list[i] == '[':
			inClass = list[i] != ']'
		case list[i] == '(' || list[i] == '{':
			depth++
		case list[i] == ')' || list[i] == '}':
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

// tablePattern selects tables by their ids.
type tablePattern struct {
	*javaregexp.Regexp
	text string
}

// route is a rule of the section "route".
type route struct {
	source       tablePattern
	sink, symbol string
}

type router struct {
	routes     []route
	firstMatch bool
	twoParts   bool // the sink's tables are database.table
}

var groupReference = regexp.MustCompile(`\$\d`)

// routeExpression returns the regular expression for the list of patterns of a route.
func routeExpression(list string) string {
	var alternatives []string
	for _, pattern := range splitList(list) {
		alternatives = append(alternatives, strings.Join(splitPattern(pattern), `\.`))
	}
	return strings.Join(alternatives, "|")
}

// selectorExpression is routeExpression for transforms and topics. There, Flink CDC ignores case, and matches each part of an id on its
// own, so that a.b|c selects a.c.
func selectorExpression(list string) string {
	alternatives := []string{routeExpression(list)}
	for _, pattern := range splitList(list) {
		parts := splitPattern(pattern)
		if !slices.ContainsFunc(parts, func(part string) bool { return strings.Count(part, "(") != strings.Count(part, ")") }) {
			alternatives = append(alternatives, "(?:"+strings.Join(parts, `)\.(?:`)+")")
		}
	}
	return "(?i)" + strings.Join(alternatives, "|")
}

// readPattern reads the tables of a route or a transform. Its Regexp is nil after a mistake.
func (s *source) readPattern(k *keys, isRoute bool) tablePattern {
	const key = "source-table"
	p := tablePattern{text: k.String(key)}
	list := splitList(p.text)
	for i, one := range list {
		switch parts := splitPattern(one); {
		case len(parts) != 3 || s.withDatabase || strings.Contains(parts[1], "|"):
		case isRoute || strings.HasPrefix(parts[2], "*") || strings.HasPrefix(parts[2], "+"):
			k.failf(key, `'%s': %s would match no table, whose ids have two parts; \. matches any character, and for PostgreSQL, `+
				"table-id.include-database adds the database", key, one)
		default: // Flink CDC does not compare a database that the ids lack
			list[i] = one[len(strings.ReplaceAll(parts[0], ".", `\.`))+1:]
		}
	}
	expression := selectorExpression(strings.Join(list, ","))
	if isRoute {
		expression = routeExpression(p.text)
	}
	var err error
	if p.Regexp, err = javaregexp.CompileWhole(expression); err != nil {
		k.failf(key, "'%s': %v", key, err)
	}
	return p
}

var routeOptions = []connector.Option{
	{Key: "source-table", Required: true, Description: "List of patterns for `schema.table`, or in MySQL `database.table`."},
	{Key: "sink-table", Required: true, Description: "The target, as `database.table`. `$1` stands for the first group of the pattern."},
	{Key: "replace-symbol", Description: "Stands for the source table's name in `sink-table`."},
	{Key: "description", Description: "A note for readers of the file."},
}

func (d *definition) readRoute(k *keys) {
	k.declare(routeOptions)
	rule := route{source: d.readPattern(k, true), sink: k.String("sink-table"), symbol: k.String("replace-symbol")}
	k.String("description") // it is for readers of the file
	groups := groupReference.FindAllString(rule.sink, -1)
	switch {
	case rule.source.Regexp == nil || rule.sink == "":
	case rule.symbol == "" && groups != nil:
		if slices.ContainsFunc(groups, func(g string) bool { return int(g[1]-'0') > rule.source.Groups() }) {
			k.failf("sink-table", "'sink-table' refers to a group that 'source-table' lacks")
		}
	case d.twoParts && strings.Count(rule.sink, ".") != 1:
		k.failf("sink-table", "'sink-table' must be database.table")
	}
	d.routes = append(d.routes, rule)
}

// tableID is the name that routes match.
func (s *source) tableID(name database.TableName) string {
	if s.withDatabase {
		return s.database + "." + name.Schema + "." + name.Name
	}
	return name.Schema + "." + name.Name
}

// shareTarget reports whether two tables of the source are routed to one target.
func (d *definition) shareTarget(a, b database.TableName) bool {
	ofA, _ := d.targets(a) // a table with an invalid route has no target
	ofB, _ := d.targets(b) // likewise
	return slices.ContainsFunc(ofA, func(target replica.Name) bool { return slices.Contains(ofB, target) })
}

// targets returns the sink's tables for a table of the source.
func (d *definition) targets(name database.TableName) (all []replica.Name, err error) {
	id := d.tableID(name)
	for _, r := range d.routes {
		match, err := r.source.Matcher().Find(id)
		if err != nil {
			return nil, fmt.Errorf("matching %s with the route for %s: %w", id, r.source.text, err)
		}
		if match == nil || d.firstMatch && all != nil {
			continue
		}
		template := r.sink
		if r.symbol == "" {
			template = groupReference.ReplaceAllStringFunc(r.sink, func(reference string) string {
				group := match[2*(reference[1]-'0'):]
				return id[max(0, group[0]):max(0, group[1])]
			})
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

// unmatchedRules returns a warning for each route and transform that applies to none of the tables with these ids.
func (d *definition) unmatchedRules(ids []string) (warnings []string) {
	check := func(kind string, rules []tablePattern, onlyFirst bool) {
		taken := map[string]bool{}
		for _, rule := range rules {
			matches, applies := false, false
			for _, id := range ids {
				if ok, _ := rule.Match(id); ok { // tableOf reports the error
					matches, applies, taken[id] = true, applies || !taken[id], onlyFirst
				}
			}
			switch {
			case !matches && len(ids) > 0:
				warnings = append(warnings, fmt.Sprintf("the %s for %s matches no table; the tables have ids such as %s", kind, rule.text, ids[0]))
			case matches && !applies:
				warnings = append(warnings, fmt.Sprintf("the %s for %s has no effect: earlier rules take all its tables", kind, rule.text))
			}
		}
	}
	var routes, transforms []tablePattern
	for _, r := range d.routes {
		routes = append(routes, r.source)
	}
	for _, r := range d.transforms {
		transforms = append(transforms, r.source)
	}
	check("route", routes, d.firstMatch)
	check("transform", transforms, true)
	return warnings
}

// merges reports whether the routes may lead another table, which need not exist yet, to a target of the table with an id.
func (r *router) merges(id string, target replica.Name) bool {
	for _, rule := range r.routes {
		fixed := rule.symbol == "" && !groupReference.MatchString(rule.sink)
		if matches, _ := rule.source.Match(id); !matches || fixed && rule.sink != target.String() { // tableOf has reported the error
			continue
		}
		var lost []string
		for _, other := range r.routes {
			if other.sink == rule.sink || other.sink == target.String() {
				lost = append(lost, other.lostParts()...)
			}
		}
		if len(slices.Compact(lost)) > 1 || strings.ContainsAny(strings.Join(lost, ""), `\|[(*+?{`) {
			return true
		}
	}
	return false
}

var plainGroup = regexp.MustCompile(`\([^()?][^()]*\)`)

// lostParts returns the patterns of a route without the parts that the target's name repeats.
func (r route) lostParts() (all []string) {
	groups := 0
	for _, pattern := range splitList(r.source.text) {
		if parts := splitPattern(pattern); r.symbol != "" && strings.Contains(r.sink, r.symbol) && len(parts) > 1 {
			all = append(all, strings.ReplaceAll(strings.Join(parts[:len(parts)-1], " "), ".", `\.`))
			continue
		}
		all = append(all, plainGroup.ReplaceAllStringFunc(pattern, func(group string) string {
			groups++
			if strings.Contains(r.sink, fmt.Sprint("$", groups)) {
				return ""
			}
			return group
		}))
	}
	return all
}

const overlapAdvice = "if the tables' keys overlap, add __schema_name__ and __table_name__ to the projection and the primary-keys " +
	"of a transform"

// sharedKeys returns a warning for each target in which the rows of several tables may replace each other.
func sharedKeys(tables []*mappedTable) (warnings []string) {
	first, warned := map[keySpace]string{}, map[replica.Name]bool{}
	for _, t := range tables {
		for _, space := range t.keySpaces() {
			target := space.target
			if other := first[space]; other == "" {
				first[space] = t.Source
			} else if len(t.Key) > 0 && !warned[target] {
				warned[target] = true
				warnings = append(warnings, fmt.Sprintf("%s and %s are merged into %s, where rows with equal keys replace each other; %s",
					other, t.Source, target, overlapAdvice))
			}
		}
	}
	return warnings
}
