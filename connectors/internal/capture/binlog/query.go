package binlog

import (
	"context"
	"encoding/binary"
	"fmt"
	"regexp"
	"strings"
	"unicode/utf8"

	"github.com/go-mysql-org/go-mysql/replication"
)

// The log has a statement as its client has sent it, with the settings of that session which decide what it means.

// sqlMode has the flags of a session's sql_mode.
type sqlMode uint64

const (
	modeANSIQuotes         sqlMode = 1 << 2
	modeNoBackslashEscapes sqlMode = 1 << 20
	modeStrict             sqlMode = 1<<21 | 1<<22 // STRICT_TRANS_TABLES or STRICT_ALL_TABLES
)

// sessionSettings has those status variables of a query event that matter here.
type sessionSettings struct {
	mode      sqlMode
	collation uint16 // the ID of a collation of character_set_client, or 0
	// void marks the start or the rollback of an ALTER TABLE that MariaDB logs in two phases. Only its commit takes effect.
	void bool
}

// The codes of the status variables that are read, or whose length varies.
const (
	statusSQLMode, statusCatalog, statusCharset, statusTimeZone, statusCatalogNZ, statusInvoker = 1, 2, 4, 5, 6, 11
	statusGTIDFlags, statusCollations                                                           = 130, 131
)

// statusSizes has the bytes of the status variables with a fixed length.
var statusSizes = map[byte]int{
	0: 4, statusSQLMode: 8, 3: 4, statusCharset: 6, 7: 2, 8: 2, 9: 8, 10: 4, 13: 3, 128: 3, 129: 8, statusGTIDFlags: 1,
}

// readSettings reads status variables up to the first unknown one, as a replica does. Servers write new ones last.
func readSettings(vars []byte) (s sessionSettings) {
	const startAlter, rollbackAlter = 2, 8
	for len(vars) > 1 {
		code, value := vars[0], vars[1:]
		size := statusSizes[code]
		switch code {
		case statusTimeZone, statusCatalogNZ:
			size = 1 + int(value[0])
		case statusCatalog:
			size = 2 + int(value[0])
		case statusCollations:
			size = 1 + 4*int(value[0])
		case statusInvoker: // a user and a host
			size = 1 + int(value[0])
			if size < len(value) {
				size += 1 + int(value[size])
			}
		}
		if size == 0 || size > len(value) {
			break
		}
		switch code {
		case statusSQLMode:
			s.mode = sqlMode(binary.LittleEndian.Uint64(value))
		case statusCharset:
			s.collation = binary.LittleEndian.Uint16(value)
		case statusGTIDFlags: // it is the last
			s.void = value[0]&(startAlter|rollbackAlter) != 0
			return s
		}
		vars = value[size:]
	}
	return s
}

// printedTable matches a CREATE TABLE that the server has printed, as for CREATE TABLE … SELECT. That is UTF-8 whatever the client uses.
var printedTable = regexp.MustCompile("^CREATE (OR REPLACE )?TABLE [^\n]* \\(\n  [`\"]")

// loggedStatement is a statement in UTF-8. It is empty if it has had no effect.
type loggedStatement struct {
	schema, text string
	mode         sqlMode
}

func (s loggedStatement) tokens() *tokens {
	return &tokens{rest: tokenizeIn(s.mode, s.text), schema: s.schema}
}

// statementOf decodes the statement of a query event.
func (f *follower) statementOf(ctx context.Context, e *replication.QueryEvent) (s loggedStatement, _ error) {
	settings := readSettings(e.StatusVars)
	if settings.void {
		return s, nil
	}
	s = loggedStatement{string(e.Schema), string(e.Query), settings.mode}
	if settings.collation == 0 || isASCII(s.text) || printedTable.MatchString(s.text) && utf8.ValidString(s.text) {
		return s, nil
	}
	charset, err := f.charsetOfCollation(ctx, settings.collation)
	if err == nil {
		s.text, err = f.toUTF8(ctx, s.text, charset)
	}
	return s, err
}

func isASCII(s string) bool {
	return !strings.ContainsFunc(s, func(r rune) bool { return r >= utf8.RuneSelf })
}

func (f *follower) charsetOfCollation(ctx context.Context, id uint16) (string, error) {
	// Only the second view has the collations that several character sets of MariaDB share.
	for _, view := range []string{"collations", "collation_character_set_applicability"} {
		if f.collations[id] != "" {
			break
		}
		rows, err := f.query(ctx, "SELECT character_set_name FROM information_schema."+view+" WHERE id = ?", id)
		if err != nil {
			return "", fmt.Errorf("cannot find the character set of a logged statement, whose collation has the ID %d: %w", id, err)
		} else if len(rows) > 0 {
			f.collations[id] = *rows[0][0]
		}
	}
	if f.collations[id] == "" {
		return "", fmt.Errorf("a logged statement has the collation with the ID %d, which this server lacks: connect to its origin", id)
	}
	return f.collations[id], nil
}
