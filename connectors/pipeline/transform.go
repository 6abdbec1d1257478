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
	text              []string // of the projection and the filter
}

var transformOptions = []connector.Option{
	{Key: "source-table", Required: true, Description: "List of patterns for the tables. A table gets the first transform that matches."},
	{Key: "projection", Description: "The columns. The default is all."},
	{Key: "filter", Description: "A condition on the source's columns and the projected ones."},
	{Key: "primary-keys", Description: "Another key, of projected columns."},
	{Key: "partition-keys", Description: "The partitioning of a new table."},
	{Key: "table-options", Description: "The properties of a new table, as a list of `key=value`."},
	{Key: "table-options.delimiter", Default: ",", Description: "Separates those."},
	{Key: "converter-after-transform", Choices: []string{"SOFT_DELETE"}, Description: "Writes a deleted row again instead of deleting it."},
	{Key: "description", Description: "A note for readers of the file."},
}

func (d *definition) readTransform(k *keys) {
	k.declare(transformOptions)
	const isRoute = false
	rule := transformRule{
		source: d.readPattern(k, isRoute), key: connector.Split(k.String("primary-keys"), ","),
		partitioning: partitionTerms(k.String("partition-keys")), properties: map[string]string{},
	}
	var err error
	if rule.projection, err = parseProjection(cmp.Or(strings.TrimSpace(k.String("projection")), "*")); err != nil {
		k.failf("projection", "'projection': %v", messageOf(err))
	}
	if filter := k.String("filter"); strings.TrimSpace(filter) != "" {
		if rule.filter, err = parser.Expr(filter); err != nil {
			k.failf("filter", "'filter': %v", messageOf(err))
		}
	}
	for _, option := range connector.Split(k.String("table-options"), cmp.Or(k.String("table-options.delimiter"), ",")) {
		key, value, ok := strings.Cut(option, "=")
		rule.properties[strings.TrimSpace(key)] = strings.TrimSpace(value)
		if !ok {
			k.failf("table-options", "'table-options' takes a list of key=value")
		}
	}
	for _, key := range []string{"partition-keys", "table-options"} {
		if _, uses := d.sink.(tableCreator); !uses && k.filled(key) {
			k.Ignore(key, "it is for the tables that a sink creates, and this sink has no use for it")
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
	rule.text = []string{k.settings["projection"].value, k.settings["filter"].value}
	rule.softDelete = k.unlessEmpty("converter-after-transform") != ""
	k.String("description") // it is for readers of the file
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
