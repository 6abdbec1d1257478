package binlog

import (
	"math/big"
	"regexp"
	"slices"
	"strings"

	"github.com/weirstream/weir/connectors/internal/capture/mysqltype"
)

// This file derives the value that ALTER TABLE … ADD COLUMN gives to the existing rows, for which the log has no row events. It accepts
// only constants whose text is certain. For anything else it returns the zero AddedColumn, which means that the value is unknown.

var (
	plainInteger = regexp.MustCompile(`^(0|-?[1-9]\d*)$`)
	plainDecimal = regexp.MustCompile(`^-?\d+(\.\d+)?$`)
	// plainString is the same in every character set and SQL mode, and is not trimmed.
	// It matches printable ASCII without a backslash or a trailing space.
	plainString = regexp.MustCompile(`^([ -\[\]-~]*[!-\[\]-~])?$`)
)

// initial parses the attributes of a new column c, and returns its value in the existing rows. An attribute that it does not recognize
// makes that value unknown.
func (p tokens) initial(c *mysqltype.Column) mysqltype.AddedColumn {
	var literal *string
	notNull := false
	for len(p.rest) > 0 {
		switch {
		case p.accept("NOT", "NULL"):
			notNull = true
		case p.accept("DEFAULT", "NULL"), p.accept("NULL"), p.accept("FIRST"):
		case p.accept("DEFAULT"):
			literal = p.literal()
			if literal == nil {
				return mysqltype.AddedColumn{}
			}
		case p.accept("AFTER"), p.accept("COMMENT"):
			p.next()
		case p.charsetOption() == "":
			return mysqltype.AddedColumn{}
		}
	}
	if literal == nil && !notNull {
		return mysqltype.AddedColumn{Known: c.Type != "timestamp"} // whose implicit default depends on a setting
	}
	return initialOf(c, literal)
}

// literal reads a string, a boolean or a plain number. It returns nil for anything else.
func (p *tokens) literal() *string {
	t := p.next()
	switch {
	case t.quote != 0:
		return &t.text
	case t.is("TRUE"):
		return new("1")
	case t.is("FALSE"):
		return new("0")
	case t.is("-"):
		t.text += p.next().text
	}
	if p.accept(".") {
		t.text += "." + p.next().text
	}
	if !plainDecimal.MatchString(t.text) || t.text != "0" && !plainInteger.MatchString(strings.Split(t.text, ".")[0]) {
		return nil
	}
	return &t.text
}

// initialOf converts a default to the text of a value. Without one, a NOT NULL column has the zero of its type.
func initialOf(c *mysqltype.Column, literal *string) mysqltype.AddedColumn {
	integer := c.IsInteger() && c.LoggedAs() != nil
	switch {
	case literal != nil:
	case integer, c.Type == "decimal":
		literal = new("0")
	case c.IsText():
		literal = new("")
	default:
		return mysqltype.AddedColumn{}
	}
	switch text := *literal; {
	case c.Type == "decimal" && plainDecimal.MatchString(text):
		n, _ := new(big.Rat).SetString(text) // it has matched
		if _, fraction, _ := strings.Cut(text, "."); len(fraction) <= c.Scale {
			return mysqltype.AddedColumn{Known: true, Value: new(n.FloatString(c.Scale))}
		}
	case integer && plainInteger.MatchString(text), c.IsText() && plainString.MatchString(text),
		c.Type == "enum" && slices.Contains(c.Labels, text) && plainString.MatchString(text) && !plainDecimal.MatchString(text):
		return mysqltype.AddedColumn{Known: true, Value: literal}
	}
	return mysqltype.AddedColumn{}
}
