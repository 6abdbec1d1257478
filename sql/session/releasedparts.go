package session

import (
	"errors"
	"fmt"
	"strconv"
	"strings"

	"github.com/weirstream/weir/sql/ast"
	"github.com/weirstream/weir/sql/parser"
)

// Release 0.5 writes the parts of a job into its script, as SET statements with keys of this prefix. Its jobs and its clients
// still have such scripts.
const releasedPartKeys = "weir.dataflow."

func hasReleasedParts(script string) bool { return strings.HasPrefix(script, "SET '"+releasedPartKeys) }

// convertReleasedParts turns those SET statements into parts, and returns the other statements.
func convertReleasedParts(statements []parser.Parsed) (others []parser.Parsed, parts []Part, err error) {
	for _, p := range statements {
		set, _ := p.Statement.(*ast.Set)
		if set == nil || !strings.HasPrefix(set.Key, releasedPartKeys) {
			others = append(others, p)
			continue
		}
		key, last := strings.TrimPrefix(set.Key, releasedPartKeys), len(parts)-1
		switch {
		case key == "part" || key == "capture":
			parts = append(parts, Part{Scope: set.Value})
		case last < 0:
			err = errors.New("the script must begin with a part")
		case key == "revision":
			parts[last].Revision, err = strconv.Atoi(set.Value)
		case key == "copy": // the quoted alias, a space and the table
			var quoted string
			quoted, err = strconv.QuotedPrefix(set.Value)
			alias, _ := strconv.Unquote(quoted) // QuotedPrefix has checked it
			parts[last].Copies = append(parts[last].Copies, CapturedCopy{Alias: alias, Table: strings.TrimPrefix(set.Value, quoted+" ")})
		default:
			err = errors.New("there is no such key")
		}
		if err != nil {
			return nil, nil, fmt.Errorf("%s: %w", set.Key, err)
		}
	}
	return others, parts, nil
}
