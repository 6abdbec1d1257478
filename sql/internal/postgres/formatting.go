package postgres

import (
	"errors"
	"fmt"
	"regexp"
	"strconv"
	"strings"
	"unicode"

	"github.com/weirstream/weir/internal/casemap"
	"github.com/weirstream/weir/sql/expr"
	"github.com/weirstream/weir/sql/types"
)

// This file has format, and other functions that rewrite a string as a whole.

func defineFormatting() {
	functions.define("initcap text: text", func(a arguments) (types.Value, error) {
		inWord := false
		return strings.Map(func(r rune) rune {
			convert := casemap.Upper
			if inWord {
				convert = casemap.Lower
			}
			inWord = unicode.In(r, unicode.Letter, unicode.Nd, unicode.Nl, unicode.Other_Alphabetic)
			return convert(r)
		}, a.text(0)), nil
	})
	functions.define("quote_literal text: text", func(a arguments) (types.Value, error) { return quoteLiteral(a.text(0)), nil })
	functions.define("to_hex int: text", func(a arguments) (types.Value, error) { return fmt.Sprintf("%x", uint32(a.int(0))), nil })
	functions.define("to_hex bigint: text", func(a arguments) (types.Value, error) { return fmt.Sprintf("%x", uint64(a.int(0))), nil })
	functions.define("overlay text text int: text,overlay text text int int: text", func(a arguments) (types.Value, error) {
		s, start, replaced := a.text(0), a.int(2), length(a.text(1))
		if len(a.values) == 4 {
			replaced = a.int(3)
		}
		if start < 1 {
			return nil, errors.New("negative substring length not allowed")
		}
		return left(s, start-1) + a.text(1) + s[len(left(s, max(0, start+replaced-1))):], nil
	})
	functions.define("host text: text", func(a arguments) (types.Value, error) { // an inet is carried as its text
		address, _, _ := strings.Cut(a.text(0), "/")
		return address, nil
	})
}

func quoteLiteral(s string) string {
	quoted := "'" + strings.NewReplacer("'", "''", `\`, `\\`).Replace(s) + "'"
	if strings.Contains(s, `\`) {
		return "E" + quoted
	}
	return quoted
}

// output is the text of a value as a client gets it, which differs from a cast for a boolean.
func (b *binder) output(v value) expr.Expr {
	x := b.convert(v, types.Varchar).x
	if v.kind == types.Boolean {
		return b.call("boolean output", text, func(a []types.Value) (types.Value, error) { return a[0].(string)[:1], nil }, x)
	}
	return x
}

// formatSpecifier matches a specifier of format, with its position and its type.
var formatSpecifier = regexp.MustCompile(`(?s)%(?:(\d{1,4})\$)?(.?)`)

// formatted binds format, with the specifiers %s and %L.
func (b *binder) formatted(args []value) value {
	if len(args) == 0 || !widens(args[0].kind, types.Varchar) {
		b.noFunction("format", args)
	}
	texts := make([]expr.Expr, len(args))
	for i, v := range args {
		if v.kind == charKind {
			b.fail("format of a char(n) is not supported: cast it to text")
		}
		texts[i] = b.output(v)
	}
	if l, ok := texts[0].(*expr.Literal); ok && l.Value != nil { // so that a view is refused, and does not fail with its first row
		if _, err := applyFormat(append([]types.Value{l.Value}, make([]types.Value, len(args)-1)...)); err != nil {
			b.fail("%v", err)
		}
	}
	return b.of(b.lenient("format", text, applyFormat, texts...))
}

func applyFormat(a []types.Value) (types.Value, error) {
	template, ok := a[0].(string)
	if !ok {
		return nil, nil
	}
	var out strings.Builder
	end, argument := 0, 0
	for _, m := range formatSpecifier.FindAllStringSubmatchIndex(template, -1) {
		out.WriteString(template[end:m[0]])
		end = m[1]
		kind := template[m[4]:m[5]]
		if kind == "%" && m[2] < 0 {
			out.WriteByte('%')
			continue
		}
		argument++
		if m[2] >= 0 {
			argument, _ = strconv.Atoi(template[m[2]:m[3]]) // it has at most four digits
		}
		if kind != "s" && kind != "L" {
			return nil, fmt.Errorf("the specifier %q of format is not supported: only %%s and %%L are, without a width", template[m[0]:m[1]])
		} else if argument < 1 || argument >= len(a) {
			return nil, errors.New("too few arguments for format()")
		}
		switch s, isText := a[argument].(string); {
		case kind == "s":
			out.WriteString(s)
		case isText:
			out.WriteString(quoteLiteral(s))
		default:
			out.WriteString("NULL")
		}
		if out.Len() > maxText {
			return nil, errLongText
		}
	}
	return out.String() + template[end:], nil
}
