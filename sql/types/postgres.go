package types

// These names mark a VARCHAR that holds the text of a value of PostgreSQL's json, jsonb, char(n) or interval. The mark is in the field
// Interval. Only PostgreSQL's dialect gives it a meaning: to connectors and to Flink's dialect the value is a string.
const (
	PostgresJSON     = "PG_JSON"
	PostgresJSONB    = "PG_JSONB"
	PostgresChar     = "PG_CHAR"
	PostgresInterval = "PG_INTERVAL"
)

// Marked returns STRING with one of those marks.
func Marked(mark string) Type { return Type{Kind: Varchar, Length: MaxLength, Interval: mark} }

// Mark returns the mark of t, or "".
func (t Type) Mark() string {
	marked := t.Interval == PostgresJSON || t.Interval == PostgresJSONB || t.Interval == PostgresChar || t.Interval == PostgresInterval
	if t.Kind == Varchar && marked {
		return t.Interval
	}
	return ""
}
