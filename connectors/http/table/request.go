package table

import (
	"cmp"
	"encoding/json"
	"fmt"
	"net/http"
	"net/url"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/weirstream/weir/sql/connector"
	"github.com/weirstream/weir/sql/types"
)

var placeholder = regexp.MustCompile(`\{\{\s*([^{}"]+?)\s*\}\}`)

// requestTemplate makes the request for the values of a join's keys.
type requestTemplate struct {
	keys      []types.Field
	url, body template
}

// template is text with values between its parts.
type template struct {
	parts []string // one more than keys
	keys  []int
}

func (t *template) text(s string) { t.parts[len(t.parts)-1] += s }
func (t *template) value(key int) { t.parts, t.keys = append(t.parts, ""), append(t.keys, key) }

func (t *template) fill(value func(key int) string) string {
	var b strings.Builder
	for i, key := range t.keys {
		b.WriteString(t.parts[i])
		b.WriteString(value(key))
	}
	return b.String() + t.parts[len(t.keys)]
}

// parseTemplate finds the placeholders of text. columns has those that are not named after their column.
func parseTemplate(text string, keys []types.Field, columns map[string]string) (template, error) {
	t, at := template{parts: []string{""}}, 0
	for _, m := range placeholder.FindAllStringSubmatchIndex(text, -1) {
		name := text[m[2]:m[3]]
		key := connector.IndexOf(keys, cmp.Or(columns[name], name))
		if key < 0 {
			return t, fmt.Errorf("the request has {{%s}}, so the join must equate the column %s with a column of the other table",
				name, cmp.Or(columns[name], name))
		}
		t.text(text[at:m[0]])
		t.value(key)
		at = m[1]
	}
	t.text(text[at:])
	return t, nil
}

func (t *lookupTable) template(keys []types.Field) (r requestTemplate, err error) {
	r.keys = keys
	if r.url, err = parseTemplate(t.url, keys, t.urlColumns); err != nil {
		return r, err
	}
	if r.body, err = parseTemplate(t.body, keys, nil); err != nil {
		return r, err
	}
	switch {
	case t.method == http.MethodGet && r.url.keys == nil:
		for i, key := range keys {
			separator := "&"
			if i == 0 && !strings.Contains(t.url, "?") {
				separator = "?"
			}
			r.url.text(separator + escape(key.Name) + "=")
			r.url.value(i)
		}
	case t.method != http.MethodGet && t.body == "":
		separator := "{"
		for i, key := range keys {
			r.body.text(separator + quote(key.Name) + ":")
			r.body.value(i)
			separator = ","
		}
		r.body.text("}")
	}
	for i, key := range keys {
		if r.sends(i) && (!key.Type.Comparable() || key.Type.IsBytes()) {
			return r, fmt.Errorf("the key %s is %s; a request takes strings, numbers, booleans, dates and times", key.Name, key.Type)
		}
	}
	return r, nil
}

// sends reports whether the server gets a key.
func (r *requestTemplate) sends(key int) bool {
	return slices.Contains(r.url.keys, key) || slices.Contains(r.body.keys, key)
}

// escape is right for both the path and the query.
func escape(text string) string { return strings.ReplaceAll(url.QueryEscape(text), "+", "%20") }

func quote(text string) string {
	quoted, _ := json.Marshal(text) // a string cannot fail
	return string(quoted)
}

// request returns false for a key that would name another resource: an empty path segment, or one of dots.
func (r *requestTemplate) request(values []types.Value) (_ request, ok bool) {
	text := func(key int) string {
		if b, ok := values[key].(bool); ok {
			return strconv.FormatBool(b)
		}
		return types.Text(r.keys[key].Type, values[key], time.UTC)
	}
	for i, key := range r.url.keys {
		if strings.Contains(r.url.parts[i], "?") {
			break
		}
		// Some servers decode an escaped slash before they resolve dots.
		segments := strings.FieldsFunc(text(key), func(c rune) bool { return c == '/' || c == '\\' })
		if len(segments) == 0 || slices.Contains(segments, ".") || slices.Contains(segments, "..") {
			return request{}, false
		}
	}
	body := r.body.fill(func(key int) string {
		if t := r.keys[key].Type; (t.IsNumber() || t.Kind == types.Boolean) && json.Valid([]byte(text(key))) {
			return text(key)
		}
		return quote(text(key))
	})
	return request{r.url.fill(func(key int) string { return escape(text(key)) }), []byte(body)}, true
}
