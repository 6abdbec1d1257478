package pipeline

import (
	"cmp"
	"errors"
	"reflect"
	"regexp"
	"slices"
	"strings"

	"github.com/weirstream/weir/sql/ast"
	"github.com/weirstream/weir/sql/connector"
	"github.com/weirstream/weir/sql/parser"
)

// transformRule is a rule of the section "transform".
type transformRule struct {
	source            tablePattern
	projection        []ast.SelectItem
	filter            ast.Expr // nil for none
	key, partitioning []string
	properties        map[string]string
	softDelete        bool
}

func (d *definition) readTransform(k *keys) {
	const isRoute = false
	rule := transformRule{
		source: d.readPattern(k, isRoute), key: connector.Split(k.text("primary-keys", ""), ","),
		partitioning: partitionTerms(k.text("partition-keys", "")), properties: map[string]string{},
	}
	var err error
	if rule.projection, err = parseProjection(cmp.Or(strings.TrimSpace(k.text("projection", "")), "*")); err != nil {
		k.failf("projection", "'projection': %v", messageOf(err))
	}
	if filter := k.text("filter", ""); strings.TrimSpace(filter) != "" {
		if rule.filter, err = parser.Expr(filter); err != nil {
			k.failf("filter", "'filter': %v", messageOf(err))
		}
	}
	for _, option := range connector.Split(k.text("table-options", ""), cmp.Or(k.text("table-options.delimiter", ""), ",")) {
		key, value, ok := strings.Cut(option, "=")
		rule.properties[strings.TrimSpace(key)] = strings.TrimSpace(value)
		if !ok {
			k.failf("table-options", "'table-options' takes a list of key=value")
		}
	}
	for _, key := range []string{"partition-keys", "table-options"} {
		if k.settings[key].value != "" && !d.usesTableOption(key) {
			k.ignoreNow(key, "it is for the tables that a sink creates, and this sink has no use for it")
		}
	}
	for _, key := range []string{"projection", "filter"} {
		if hasPercentWithoutEscape(k.settings[key].value) {
			k.warnf(key, "as in Flink CDC, LIKE searches for a regular expression, in which %% is no wildcard; for SQL's LIKE, add ESCAPE '!'")
		}
	}
	if len(slices.Compact(slices.Sorted(slices.Values(rule.key)))) < len(rule.key) {
		k.failf("primary-keys", "'primary-keys' has a column twice")
	}
	if k.text("converter-after-transform", "") != "" {
		k.choice("converter-after-transform", "", "SOFT_DELETE")
		rule.softDelete = true
	}
	k.text("description", "") // it is for readers of the file
	k.finish()
	d.transforms = append(d.transforms, rule)
}

var (
	// escapedStar matches a quoted text, or the star that is escaped because YAML would take it for an alias.
	escapedStar = regexp.MustCompile("('[^']*'|`[^`]*`)|\\\\(\\*)")
	// likePercent matches a LIKE whose pattern contains %. Group 1 is the keyword ESCAPE, if that follows.
	likePercent = regexp.MustCompile(`(?i)\bLIKE\s*'[^']*%[^']*'(\s*ESCAPE)?`)
)

// hasPercentWithoutEscape reports whether text has a LIKE with % in its pattern and no ESCAPE clause.
func hasPercentWithoutEscape(text string) bool {
	lacksEscape := func(match []string) bool { return match[1] == "" }
	return slices.ContainsFunc(likePercent.FindAllStringSubmatch(text, -1), lacksEscape)
}

// usesTableOption reports whether the sink honours the key partition-keys or table-options.
func (d *definition) usesTableOption(key string) bool {
	if s, ok := d.sink.(interface{ usesTableOption(key string) bool }); ok {
		return s.usesTableOption(key)
	}
	_, creates := d.sink.(icebergSink)
	return creates
}

func parseProjection(text string) ([]ast.SelectItem, error) {
	text = escapedStar.ReplaceAllString(text, "$1$2")
	q, err := parser.Query("SELECT " + text)
	if err != nil {
		return nil, err
	}
	s, ok := q.Body.(*ast.Select)
	// Comparing with bare nodes rejects every other clause without listing them. The first comparison covers the
	// clauses of the query, such as ORDER BY, and the second those of the SELECT, such as FROM and WHERE.
	if !ok || !reflect.DeepEqual(*q, ast.Query{At: q.At, Body: s}) || !reflect.DeepEqual(*s, ast.Select{At: s.At, Items: s.Items}) {
		return nil, errors.New("it takes only a list of expressions")
	}
	return s.Items, nil
}

// messageOf leaves out the position of an error in SQL, which would not be that in the file.
func messageOf(err error) error {
	if e, ok := errors.AsType[*ast.Error](err); ok {
		return errors.New(e.Message)
	}
	return err
}
