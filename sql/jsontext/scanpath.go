package jsontext

import (
	"slices"
	"strings"

	"github.com/weirstream/weir/internal/jsonscan"
)

// FindIn is Find in the result of Parse. A lax path finds nothing in a text that is not JSON.
// A path to one value needs no tree of the text.
func (p *Path) FindIn(text string) (any, error) {
	var t jsonscan.Token
	if !p.scan(text, &t) {
		return p.findInTree(text)
	}
	switch t.Kind {
	case jsonscan.Null:
		if p.Lax {
			return nil, nil
		}
		return nil, errNothing
	case jsonscan.Object, jsonscan.Array:
		d := decoder{Scanner: jsonscan.Scanner{Data: t.Data}, maxDepth: jsonscan.MaxDepth}
		return d.value(0)
	}
	return scalar(&t), nil
}

// TextIn returns what FindIn finds as text, if that is a string, a number or a boolean.
func (p *Path) TextIn(text string) (string, bool) {
	var t jsonscan.Token
	if !p.scan(text, &t) {
		v, _ := p.findInTree(text)
		return ScalarText(v)
	}
	switch t.Kind {
	case jsonscan.String:
		return jsonscan.Text(t.Data, t.Escaped), true
	case jsonscan.Number:
		return Number(string(t.Data)), true
	case jsonscan.Bool:
		return string(t.Data), true
	}
	return "", false
}

func (p *Path) findInTree(text string) (any, error) {
	root, err := Parse(text)
	switch {
	case err == nil:
		return p.Find(root)
	case p.Lax:
		return nil, nil
	}
	return nil, err
}

// definite reports whether each step goes to one member, or to one element that is counted from the start.
func (p *Path) definite() bool {
	fromEnd := func(st step) bool { return len(st.at) > 0 && st.at[0] < 0 }
	return !p.many && !p.length && len(p.steps) > 0 && !slices.ContainsFunc(p.steps, fromEnd)
}

// scan checks the syntax of an object or array, and finds the token at the path, which is null if there is none. It reports false for
// all other cases.
func (p *Path) scan(text string, found *jsonscan.Token) bool {
	if !p.scans || len(text) >= jsonscan.MaxDepth && strings.Count(text, "{")+strings.Count(text, "[") >= jsonscan.MaxDepth {
		return false
	}
	d := newDecoder(text)
	c := d.Peek()
	return (c == '{' || c == '[') && d.follow(p.steps, found) == nil
}

// follow consumes the next value, and finds its part at steps. Of a repeated key the last one counts.
func (d *decoder) follow(steps []step, found *jsonscan.Token) (err error) {
	if len(steps) == 0 {
		return d.Value(found)
	}
	found.Kind = jsonscan.Null
	st, opening := &steps[0], d.Peek()
	if opening != '{' && opening != '[' {
		return d.Skip()
	}
	closing := opening + 2 // in ASCII, for both kinds
	for i, more := 0, d.Enter(closing); more; i++ {
		wanted := opening == '[' && len(st.at) > 0 && st.at[0] == i
		if opening == '{' {
			key, escaped, err := d.Key()
			if err != nil {
				return err
			}
			if escaped {
				key = jsonscan.Unescape(nil, key)
			}
			wanted = len(st.names) > 0 && st.names[0] == string(key)
		}
		if wanted {
			err = d.follow(steps[1:], found)
		} else {
			err = d.Skip()
		}
		if err == nil {
			more, err = d.More(closing)
		}
		if err != nil {
			return err
		}
	}
	return nil
}
