package postgres

import (
	"errors"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/weirstream/weir/sql/ast"
	"github.com/weirstream/weir/sql/types"
)

// This file has to_tsvector for the configuration simple. It splits words, hyphenated words, initials and numbers as PostgreSQL's default
// parser does. That parser also knows hosts, addresses, paths and markup. Text that may contain one of those is an error.

// The limits of a tsvector. PostgreSQL drops or merges what exceeds them.
const (
	maxLexemeBytes     = 2046
	maxLexemePositions = 255
	maxLexemes         = 16383
)

// toTSVector binds to_tsvector. The result is the text of the vector.
func (b *binder) toTSVector(operands []ast.Expr) value {
	if len(operands) != 2 || !isSimpleConfiguration(operands[0]) {
		b.fail("to_tsvector is supported only with the configuration 'simple', as in to_tsvector('simple', name)")
	}
	args := b.all(operands[1])
	b.charsAsText("to_tsvector", args)
	if !widens(args[0].kind, types.Varchar) {
		b.noFunction("to_tsvector", args)
	}
	return b.of(b.call("to_tsvector", text, func(a []types.Value) (types.Value, error) { return tsvector(a[0].(string)) }, b.known(args[0]).x))
}

func isSimpleConfiguration(e ast.Expr) bool {
	if o, ok := e.(*ast.Operation); ok && o.Name == "REGCONFIG" {
		e = o.Args[0]
	}
	l, ok := e.(*ast.Literal)
	return ok && l.Kind == ast.String && strings.TrimPrefix(l.Text, "pg_catalog.") == "simple"
}

func tsvector(document string) (types.Value, error) {
	tokens, err := searchTokens(document)
	if err != nil {
		return nil, err
	}
	positions := map[string][]string{}
	for i, token := range tokens {
		lexeme := strings.ToLower(token)
		positions[lexeme] = append(positions[lexeme], strconv.Itoa(i+1))
		if max(len(token), len(lexeme)) > maxLexemeBytes || len(positions[lexeme]) > maxLexemePositions || i >= maxLexemes {
			return nil, errors.New("to_tsvector does not support this text: it has too many words, or one that is too long or too frequent")
		}
	}
	var entries []string
	for _, lexeme := range slices.Sorted(maps.Keys(positions)) {
		entries = append(entries, "'"+lexeme+"':"+strings.Join(positions[lexeme], ","))
	}
	return strings.Join(entries, " "), nil
}

const searchWord = `[0-9]*\pL[\pL0-9]*`

var (
	// unsupportedSearchText matches the start of a path, an address, a tag or an entity, and characters whose class depends on the locale.
	unsupportedSearchText = regexp.MustCompile(`[/~@<]\S|&\S*;|\.[./]|[^\x00-\x7f\pL\pP\p{Zs}\p{Sc}\p{Sm}]`)
	// The tokens, in the order in which they are tried. Each has its text in the first group.
	searchTokenForms = []*regexp.Regexp{
		regexp.MustCompile(`^([A-Za-z](?:\.[A-Za-z])+)\.?(?:[\s,;)]|$)`),
		regexp.MustCompile(`^([-+]?[0-9]+(?:\.[0-9]+)?[eE][-+]?[0-9]+|[-+]?[0-9]+\.[0-9]+|[-+][0-9]+)`),
		regexp.MustCompile(`^(` + searchWord + `(?:-` + searchWord + `)+)-?`),
		regexp.MustCompile(`^([\pL0-9]+)`),
	}
	// searchSeparator matches one character between tokens. A period before a word may belong to the name of a host or a file.
	searchSeparator = regexp.MustCompile(`^(?:[^.]|\.\B)`)
)

const hyphenatedForm = 2

// searchTokens splits a document. A hyphenated word is followed by its parts.
func searchTokens(document string) (tokens []string, _ error) {
	if found := unsupportedSearchText.FindStringIndex(document); found != nil {
		return nil, unsupportedToken(document, found[0])
	}
	for at := 0; at < len(document); {
		found, size := leadingTokens(document[at:])
		if size == 0 {
			return nil, unsupportedToken(document, at)
		}
		tokens, at = append(tokens, found...), at+size
	}
	return tokens, nil
}

// leadingTokens reads one token or separator. size is 0 if rest starts with neither.
func leadingTokens(rest string) (tokens []string, size int) {
	for form, pattern := range searchTokenForms {
		switch m := pattern.FindStringSubmatch(rest); {
		case m == nil:
		case form == hyphenatedForm:
			return append([]string{m[1]}, strings.Split(m[1], "-")...), len(m[0])
		default:
			return m[1:], len(m[1])
		}
	}
	return nil, len(searchSeparator.FindString(rest))
}

func unsupportedToken(document string, at int) error {
	return fmt.Errorf("to_tsvector does not support %.30q, which may be a host, an address, a path, markup or a symbol: remove such "+
		"characters with translate", document[strings.LastIndexByte(document[:at], ' ')+1:])
}
