package plan_test

import (
	"testing"

	"github.com/weirstream/weir/sql/parser"
	"github.com/weirstream/weir/sql/plan"
)

// A join with the clock follows a condition only where that is exact, and never without its setting.
func TestWhatAJoinWithTheClockFollows(t *testing.T) {
	c := tables{}
	c.add(t, "CREATE TABLE s (k INT, z STRING, ts TIMESTAMP(3))", "")
	c["s"].Connector = unending{c["s"].Connector.(table)}
	for from, followed := range map[string]bool{
		"s WHERE k = extract(hour FROM now() AT TIME ZONE z + interval '10 min')":           true,
		"s WHERE CASE k WHEN 1 THEN ts::date = current_date ELSE ts > current_date - 7 END": true,
		"s WHERE z = to_char(now(), 'YYYY-MM')":                                             true,
		"s WHERE ts > now() AT TIME ZONE 'UTC'":                                             true,
		"s JOIN s u ON s.k = u.k AND (s.ts > now() OR u.ts > now())":                        true,
		"s, generate_series(date '2020-01-01', current_date, '1 month') m":                  true,
		"(SELECT extract(year FROM age(ts)) AS years FROM s) u WHERE years > 17":            true,
		"s WHERE CASE WHEN k > 9 THEN ts > now() ELSE true END":                             true,
		"s LEFT JOIN s u ON s.k = u.k AND (s.ts > current_date OR u.ts > current_date - 1)": true,
		"s RIGHT JOIN s u ON s.ts >= current_date - u.k AND s.ts < current_date":            true,
		"s FULL JOIN s u ON s.k = u.k AND u.k < extract(hour FROM now())":                   true,
		"s RIGHT JOIN s u ON s.ts > current_date AND u.ts > now() - (current_date - s.ts)":  false,
		"s WHERE CASE WHEN k > 9 THEN ts > now() ELSE ts < now() END":                       false,
		"s WHERE CASE WHEN ts > now() THEN k > 9 ELSE k < 3 END":                            false,
		"s WHERE k = extract(second FROM now())":                                            false,
		"s WHERE k = extract(hour FROM now() + interval '10 s')":                            false,
		"s WHERE k = extract(hour FROM now() + k * interval '1 s')":                         false,
		"s WHERE z = to_char(now(), 'MI:SS')":                                               false,
		"s WHERE z = to_char(now(), z)":                                                     false,
		"s, generate_series(now() - interval '7d', now(), '1d') d":                          true,
		"s, generate_series(ts, now(), '1d') d":                                             true,
		"s LEFT JOIN s u ON s.ts > now() OR u.ts > now()":                                   false,
	} {
		parsed, err := parser.Query("POSTGRES (SELECT 1 FROM " + from + ")")
		if err != nil {
			t.Fatal(err)
		}
		for _, joins := range []bool{false, true} {
			q, err := plan.NewJob(c, plan.Settings{MaintainsClock: true, JoinsClock: joins}).Query(parsed)
			if err != nil {
				t.Fatalf("%s: %v", from, err)
			}
			if _, err = q.CheckMaintained(false); (err == nil) != (joins && followed) {
				t.Errorf("%s, with the setting %t: %v", from, joins, err)
			}
		}
	}
}
