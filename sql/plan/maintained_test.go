package plan_test

import (
	"testing"

	"github.com/weirstream/weir/connectors"
	"github.com/weirstream/weir/sql/column"
	"github.com/weirstream/weir/sql/parser"
	"github.com/weirstream/weir/sql/plan"
)

// unending is a table that is only planned, as a stream without an end.
type unending struct{ table }

type unendingSource struct {
	connectors.Source[column.Batch]
}

func (unendingSource) Bounded() bool { return false }

func (t unending) Scan() (*plan.Scan, error) {
	scan, err := t.table.Scan()
	return &plan.Scan{Source: func(columns []plan.Column) (connectors.Source[column.Batch], error) {
		source, err := scan.Source(columns)
		return unendingSource{source}, err
	}}, err
}

// A condition on the clock is followed or refused. It never keeps the time at which the table was created.
func TestTheClockIsNeverFrozen(t *testing.T) {
	c := tables{}
	c.add(t, "CREATE TABLE file (k INT, ts TIMESTAMP(3))", "")
	c.add(t, "CREATE TABLE s (k INT, ts TIMESTAMP(3))", "")
	c["s"].Connector = unending{c["s"].Connector.(table)}
	for text, followed := range map[string]bool{
		"SELECT k FROM s WHERE ts > now() - interval '1 hour'":                                true,
		"SELECT k FROM s WHERE ts >= date_trunc('day', now())":                                true,
		"SELECT k FROM s WHERE ts::date = current_date - 1":                                   true,
		"SELECT k FROM s WHERE ts >= date_trunc('day', now(), 'UTC')":                         false,
		"SELECT k FROM s WHERE k = extract(hour FROM now())":                                  false,
		"SELECT k FROM s WHERE ts > (SELECT now() - interval '1 hour')":                       false,
		"SELECT k FROM s WHERE ts > (SELECT localtimestamp FROM s)":                           false,
		"SELECT k FROM s, (VALUES (now())) v (since) WHERE ts > since":                        false,
		"SELECT k FROM s, generate_series(now() - interval '7d', now(), '1d') d WHERE ts > d": false,
		"SELECT k FROM file WHERE ts > now()":                                                 false,
	} {
		parsed, err := parser.Query("POSTGRES (" + text + ")")
		if err != nil {
			t.Fatal(err)
		}
		q, err := plan.NewJob(c, plan.Settings{MaintainsClock: true}).Query(parsed)
		if err != nil {
			t.Errorf("%s: %v", text, err)
			continue
		}
		if _, err = q.CheckMaintained(false); (err == nil) != followed || q.HasClockFilter() != followed {
			t.Errorf("%s: has a filter on the clock: %t, error: %v", text, q.HasClockFilter(), err)
		}
		if _, err = q.CheckMaintained(true); q.Bounded() && err != nil {
			t.Errorf("%s, refreshed in full: %v", text, err)
		}
	}
}
