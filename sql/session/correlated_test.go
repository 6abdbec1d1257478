package session_test

import (
	"regexp"
	"strings"
	"testing"
)

// dialects finds the parts of a query that are written as {ours#SQLite's}.
var dialects = regexp.MustCompile(`\{([^#]*)#([^}]*)\}`)

// ifPartners makes SQLite drop the aggregate of no rows, as Flink does in some forms.
const ifPartners = "{# HAVING COUNT(*) > 0}"

// fill makes a query of a form. $a and $b are inner tables, $x and $y outer columns, $on a condition between both, $agg an expression of aggregates.
func (q *querier) fill(form string, outer source) string {
	form = strings.NewReplacer(
		"$on", q.pick("$a.c0 = $x", "$a.c0 = $x", "$a.c0 < $x", "$a.c0 IS NOT DISTINCT FROM $x", "($a.c0 = $x OR $y IS NULL)", "$a.c0 = $x AND $a.c2 <> $y"),
		"$agg", q.pick("COUNT(*)", "COUNT($a.c2) + 1", "MAX($a.c2)", "COALESCE(SUM($a.c2), 1)", "COUNT(DISTINCT $a.c2)", "NULLIF(COUNT(*), 1)"),
		"$not", q.pick("", "NOT"), "$join", q.pick("JOIN", "LEFT JOIN"), "$set", q.pick("UNION ALL", "UNION", "EXCEPT", "INTERSECT"),
	).Replace(form)
	columns := outer.columns(integer)
	return strings.NewReplacer("$a", q.alias(), "$b", q.alias(), "$x", q.pick(columns...), "$y", q.pick(columns...)).Replace(form)
}

// correlated makes a condition with a query that names columns of outer.
func (q *querier) correlated(outer source) string {
	return q.fill(q.pick(
		"$y < (SELECT $agg FROM u $a WHERE $on)",
		"1 < (SELECT $agg + $y FROM u $a WHERE $on)",
		"1 < (SELECT COUNT(*) + COALESCE(SUM($a.c2 * $y), 2) FROM u $a WHERE $on)",
		"1 < (SELECT $a.c2 FROM u $a WHERE $on ORDER BY ABS($a.c2 - 1), $a.c2 LIMIT 1)",
		"1 < (SELECT MAX(n) FROM (SELECT $agg AS n FROM u $a WHERE $on GROUP BY $a.c1))",
		"1 < (SELECT COUNT($b.c0) FROM u $a $join t $b ON $b.c1 = $a.c1 AND $b.c2 = $y WHERE $on)",
		"1 < (SELECT COUNT(n) FROM t $b $join (SELECT $a.c2 AS n FROM u $a WHERE $on) ON n = $b.c0)",
		"1 < (SELECT COUNT(n) FROM (SELECT * FROM t $b WHERE $b.c2 <> $y) $join (SELECT $a.c2 AS n FROM u $a WHERE $on) ON n = c0)",
		"(SELECT COUNT(*) FROM u WHERE c0 < $x) < (SELECT COUNT(*) FROM u WHERE $x < c0)",
		"$not EXISTS (SELECT $agg FROM u $a WHERE $on)",
		"$not EXISTS (SELECT COUNT(*) FROM u $a WHERE $on HAVING $agg < 2{# AND COUNT(*) > 0})",
		"$not EXISTS (SELECT COUNT(*) FROM u $a WHERE $on HAVING $agg < $y)",
		"$not EXISTS (SELECT 1 FROM u $a GROUP BY $a.c0 HAVING $a.c0 = $x AND $agg > 1)",
		"$not EXISTS (SELECT 1 FROM u $a WHERE $on AND $not EXISTS (SELECT 1 FROM t $b WHERE $b.c1 = $a.c1 AND $b.c2 > $y))",
		"$not EXISTS (SELECT 1 FROM u $a WHERE $on AND $y IN (SELECT $b.c0 FROM t $b))",
		"$y $not IN (SELECT $agg FROM u $a WHERE $on"+ifPartners+")",
		"$y $not IN (SELECT $a.c2 FROM u $a WHERE $on)",
		"$y $not IN (SELECT $a.c2 FROM u $a WHERE $on $set SELECT c0 FROM t)",
		"$y $not IN (SELECT ROW_NUMBER() OVER (ORDER BY c2) FROM (SELECT * FROM u $a WHERE $on))",
		"($x, $y) $not IN (SELECT c0, c2 FROM u)",
		"$y {<> ALL#NOT IN} (SELECT $a.c2 FROM u $a WHERE $on)",
		"$y {= ANY#IN} (SELECT c2 FROM u)",
	), outer)
}

// TestSQLiteCorrelated is TestSQLite for correlated queries: as conditions, as values, and behind LATERAL, which SQLite lacks.
func TestSQLiteCorrelated(t *testing.T) {
	outer := source{"o", []kind{integer, text, integer}}
	compareWithSQLite(t, func(q *querier) string {
		const sub = "(SELECT $agg AS n FROM u $a WHERE $on)"
		c := q.correlated(outer)
		return q.pick(
			"SELECT * FROM t o WHERE "+c,
			"SELECT c0, c2, CASE ("+c+") WHEN TRUE THEN 1 WHEN FALSE THEN 0 END AS n FROM t o",
			"SELECT c0, c2, COUNT(*) AS n FROM t o GROUP BY c0, c2 HAVING "+c,
			q.fill(q.pick(
				"SELECT c0, {n FROM t o LEFT JOIN LATERAL "+sub+" ON TRUE#"+sub+" AS n FROM t o}",
				"SELECT c0, {n FROM t o, LATERAL "+sub+"#"+sub+" AS n FROM t o WHERE EXISTS (SELECT 1 FROM u $a WHERE $on)}",
			), outer))
	})
}
