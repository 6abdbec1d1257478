package pipeline

import (
	"cmp"
	"fmt"
	"strings"

	"github.com/weirstream/weir/connectors/database"
	"github.com/weirstream/weir/connectors/internal/replica"
	"github.com/weirstream/weir/flow"
	"github.com/weirstream/weir/sql/types"
)

// This file adds the position, the time and the transaction of a change to Kafka's messages, in the fields of Debezium and Canal.

// connectorName is Debezium's name for the source.
func (s *source) connectorName() string {
	switch {
	case s.capture.Server.URL == "":
		return "mongodb"
	case s.database != "":
		return "postgresql"
	}
	return "mysql"
}

// noteOrigin makes an event's origin that of the next batches. The rows of a batch share one, so each logged change gets its own batch.
func (c *converter) noteOrigin(e *database.Event) {
	o := replica.Origin{Snapshot: e.Kind == database.EventRead, Time: e.Time}
	if e.Origin != nil {
		o.Transaction, o.Position = e.Origin.Transaction, positionFields(c.connectorName(), e)
		if c.connectorName() == "mongodb" { // with ord, this gives the cluster time
			o.Time = flow.Time(e.Origin.Position>>32) * 1000
		}
	}
	if c.origin == nil || *c.origin != o {
		c.Flush()
		c.origin = &o
	}
}

// positionFields returns the members of Debezium's object source that depend on the database, each after a comma.
func positionFields(connector string, e *database.Event) string {
	o := e.Origin
	switch connector {
	case "postgresql":
		return fmt.Sprintf(`,"txId":%d,"lsn":%d`, o.Number, o.Position)
	case "mysql":
		return fmt.Sprintf(`,"server_id":%d,"gtid":%s,"file":%s,"pos":%d,"row":%d`, o.ServerID, orNull(o.GTID), quoted(o.File), o.Position, o.Row)
	}
	fields := fmt.Sprintf(`,"ord":%d,"wallTime":%d`, uint32(o.Position), int64(e.Time))
	if o.Session != "" {
		fields += fmt.Sprintf(`,"lsid":%s,"txnNumber":%d`, quoted(o.Session), o.Number)
	}
	return fields
}

func orNull(text string) []byte {
	if text == "" {
		return []byte("null")
	}
	return quoted(text)
}

// appendOrigin completes a message that ends within its object source. now stands in for the time of a row of a snapshot.
func (s *kafkaSink) appendOrigin(b []byte, o *replica.Origin, now flow.Time) []byte {
	changed := int64(cmp.Or(o.Time, now))
	b = fmt.Appendf(b, `"connector":"%s","ts_ms":%d,"snapshot":"%t"%s},"transaction":`, s.connector, changed, o.Snapshot, o.Position)
	if o.Transaction == "" {
		b = append(b, "null"...)
	} else {
		b = fmt.Appendf(b, `{"id":%s}`, quoted(o.Transaction))
	}
	switch {
	case s.canal:
		return fmt.Appendf(b, `,"es":%d,"ts":%d}`, changed, int64(now))
	case s.withSchema:
		return fmt.Appendf(b, `,"ts_ms":%d}}`, int64(now))
	}
	return fmt.Appendf(b, `,"ts_ms":%d}`, int64(now))
}

// positionMembers lists those of positionFields, by connector. The names of integers have a # in front.
var positionMembers = map[string]string{
	"postgresql": "#txId #lsn", "mysql": "#server_id gtid file #pos #row", "mongodb": "#ord #wallTime lsid #txnNumber",
}

// originSchema returns the fields that the schema of an envelope has after its rows.
func originSchema(connector string) []types.Field {
	members := func(list string) (all []types.Field) {
		for name := range strings.FieldsSeq(list) {
			f := types.Field{Name: name, Type: text}
			if number, ok := strings.CutPrefix(name, "#"); ok {
				f = types.Field{Name: number, Type: types.Type{Kind: types.BigInt}}
			}
			all = append(all, f)
		}
		return all
	}
	source := types.Type{Kind: types.Row, Fields: members("db table connector #ts_ms snapshot " + positionMembers[connector])}
	transaction := types.Type{Kind: types.Row, Fields: members("id")}
	return append(members("op #ts_ms"), types.Field{Name: "source", Type: source}, types.Field{Name: "transaction", Type: transaction})
}
