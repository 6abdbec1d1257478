package capture

import (
	"encoding/json"
	"fmt"
	"regexp"
	"strconv"
	"strings"

	"github.com/weirstream/weir/internal/preview"
)

// maxShownValue is how many bytes of a value a trace shows.
const maxShownValue = 4 << 10

var eventNames = map[EventKind]string{
	EventSchema: "schema", EventRead: "read", EventInsert: "insert", EventUpdate: "update", EventDelete: "delete", EventTruncate: "truncate",
	EventReload: "reload", EventDrop: "drop", EventSnapshotEnd: "end of snapshot", EventConsistent: "consistent",
}

var numberType = regexp.MustCompile(`^((tiny|small|medium|big)?int(eger)?|numeric|decimal|real|float|double)\b`)

// TraceText is the event as traces show and search it: a JSON object with the columns of its row, followed by "table" and "op".
func (e *Event) TraceText() string {
	text := "{}"
	if e.Table != nil {
		text = preview.WithField(e.rowText(), "table", e.Table.Name)
	}
	return preview.WithField(text, "op", eventNames[e.Kind])
}

func (e *Event) rowText() string {
	if e.Batch != nil {
		return fmt.Sprintf(`{"rows":%d}`, e.Batch.N)
	}
	values := e.Values
	if e.Kind == EventDelete {
		values = e.Before
	}
	var fields []string
	for i, c := range e.Table.Columns[:min(len(values), len(e.Table.Columns))] {
		fields = append(fields, preview.JSON(c.Name, maxShownValue)+":"+shownValue(c.Type, values[i]))
	}
	return "{" + strings.Join(fields, ",") + "}"
}

func shownValue(columnType string, printed *string) string {
	switch {
	case printed == nil:
		return "null"
	case columnType == "boolean":
		return strconv.FormatBool(strings.HasPrefix(*printed, "t"))
	case numberType.MatchString(columnType) && json.Valid([]byte(*printed)): // not NaN
		return *printed
	}
	return preview.JSON(preview.Cut(*printed, maxShownValue), 8*maxShownValue) // the second limit leaves room for escapes
}
