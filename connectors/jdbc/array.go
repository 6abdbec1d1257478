package jdbc

import (
	"encoding/hex"
	"fmt"
	"strconv"
	"strings"
	"time"

	"github.com/weirstream/weir/connectors/database"
	"github.com/weirstream/weir/sql/types"
)

// parseArray reads an array as PostgreSQL prints it, such as {1,NULL,"a b"}, into a value of the ARRAY type t.
func parseArray(t types.Type, text string, zone *time.Location) (types.Value, error) {
	p := arrayParser{rest: text, zone: zone}
	if strings.HasPrefix(text, "[") { // bounds that do not begin at 1
		_, p.rest, _ = strings.Cut(text, "=")
	}
	list, ok := p.array(t)
	switch {
	case p.err != nil:
		return nil, p.err
	case !ok || p.rest != "":
		return nil, fmt.Errorf("cannot parse %.60q as %s", text, t.Nullable())
	}
	return list, nil
}

type arrayParser struct {
	rest string
	zone *time.Location
	err  error
}

func (p *arrayParser) skip(token string) (ok bool) {
	p.rest, ok = strings.CutPrefix(p.rest, token)
	return ok
}

func (p *arrayParser) array(t types.Type) (list []types.Value, ok bool) {
	if !p.skip("{") {
		return nil, false
	}
	for list = []types.Value{}; !p.skip("}"); {
		if len(list) > 0 && !p.skip(",") {
			return nil, false
		}
		v, ok := p.value(*t.Elem)
		if !ok {
			return nil, false
		}
		list = append(list, v)
	}
	return list, true
}

func (p *arrayParser) value(t types.Type) (v types.Value, ok bool) {
	if t.Kind == types.Array {
		return p.array(t)
	}
	var text strings.Builder
	if p.skip(`"`) {
		for !p.skip(`"`) {
			if p.skip(`\`); p.rest == "" {
				return nil, false
			}
			text.WriteByte(p.rest[0])
			p.rest = p.rest[1:]
		}
	} else {
		end := strings.IndexAny(p.rest, ",{}")
		if end <= 0 {
			return nil, false
		}
		text.WriteString(p.rest[:end])
		if p.rest = p.rest[end:]; text.String() == "NULL" {
			return nil, true
		}
	}
	v, p.err = ParseValue(t, text.String(), p.zone)
	return v, p.err == nil
}

var arrayEscapes = strings.NewReplacer(`\`, `\\`, `"`, `\"`)

// arrayText is the text of an array of the type t that PostgreSQL takes.
func arrayText(t types.Type, list []types.Value) string {
	texts := make([]string, len(list))
	for i, v := range list {
		switch x := toDriver(*t.Elem, v).(type) {
		case nil:
			texts[i] = "NULL"
			continue
		case []byte:
			texts[i] = `\x` + hex.EncodeToString(x)
		case time.Time:
			texts[i] = x.Format(time.RFC3339Nano)
		case database.Instant:
			texts[i] = x.Format(time.RFC3339Nano)
		case float64:
			texts[i] = strconv.FormatFloat(x, 'f', -1, 64)
		default:
			texts[i] = fmt.Sprint(x)
		}
		if t.Elem.Kind == types.Date || t.Elem.IsTimestamp() {
			texts[i] = withEra(texts[i])
		}
		if t.Elem.Kind != types.Array {
			texts[i] = `"` + arrayEscapes.Replace(texts[i]) + `"`
		}
	}
	return "{" + strings.Join(texts, ",") + "}"
}
