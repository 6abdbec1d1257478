SET 'table.exec.state.ttl' = '36500 d';
CREATE TABLE e (
  id INT, k AS MOD(id, 5), v AS MOD(id * 7, 13), s AS 's' || CAST(MOD(id, 3) AS STRING), d AS CAST(id / 4.0 AS DECIMAL(8, 2)),
  ts AS TO_TIMESTAMP_LTZ(id, 0), WATERMARK FOR ts AS ts - INTERVAL '3' SECOND
) WITH ('connector' = 'datagen', 'rows-per-second' = '{rate}', 'fields.id.kind' = 'sequence', 'fields.id.start' = '1', 'fields.id.end' = '120');
CREATE VIEW few AS SELECT * FROM e WHERE v < 3;
CREATE VIEW latest AS SELECT v, id, ts FROM (SELECT *, ROW_NUMBER() OVER (PARTITION BY v ORDER BY ts DESC) n FROM e) WHERE n = 1;
CREATE TABLE o (step STRING, line STRING) WITH ('connector' = 'filesystem', 'path' = 'out/all', 'format' = 'debezium-json');
EXECUTE STATEMENT SET BEGIN
INSERT INTO o SELECT 'group', CAST((k, COUNT(*), SUM(d), AVG(v), MIN(s), COUNT(DISTINCT v)) AS STRING) FROM e WHERE id < 30 OR id > 100 GROUP BY k;
INSERT INTO o SELECT 'regroup', CAST((n, COUNT(*), MAX(v)) AS STRING) FROM (SELECT v, COUNT(*) / 4 AS n FROM e GROUP BY v) GROUP BY n;
INSERT INTO o SELECT 'rollup', CAST((k, s, MAX(v)) AS STRING) FROM few GROUP BY ROLLUP (k, s);
INSERT INTO o SELECT 'distinct', CAST((k, s) AS STRING) FROM (SELECT DISTINCT k, s FROM e);
INSERT INTO o SELECT 'tumble', CAST((s, window_end, SUM(v), LISTAGG(s)) AS STRING) FROM TABLE(TUMBLE(TABLE e, DESCRIPTOR(ts), INTERVAL '37' SECOND)) GROUP BY s, window_start, window_end;
INSERT INTO o SELECT 'hop', CAST((k, window_end, COUNT(*), MAX(s)) AS STRING) FROM TABLE(HOP(TABLE e, DESCRIPTOR(ts), INTERVAL '20' SECOND, INTERVAL '60' SECOND)) GROUP BY k, window_start, window_end;
INSERT INTO o SELECT 'hop-distinct', CAST((window_end, COUNT(DISTINCT d)) AS STRING) FROM TABLE(HOP(TABLE e, DESCRIPTOR(ts), INTERVAL '20' SECOND, INTERVAL '40' SECOND)) GROUP BY window_start, window_end;
INSERT INTO o SELECT 'cumulate', CAST((window_end, SUM(d)) AS STRING) FROM TABLE(CUMULATE(TABLE e, DESCRIPTOR(ts), INTERVAL '20' SECOND, INTERVAL '100' SECOND)) GROUP BY window_start, window_end;
INSERT INTO o SELECT 'session', CAST((k, window_start, COUNT(*)) AS STRING) FROM TABLE(SESSION(TABLE few PARTITION BY k, DESCRIPTOR(ts), INTERVAL '30' SECOND)) GROUP BY k, window_start, window_end;
INSERT INTO o SELECT 'session-rows', CAST((id, window_end) AS STRING) FROM TABLE(SESSION(TABLE few PARTITION BY s, DESCRIPTOR(ts), INTERVAL '25' SECOND));
INSERT INTO o SELECT 'old-window', CAST((k, TUMBLE_END(ts, INTERVAL '50' SECOND), COUNT(*)) AS STRING) FROM e GROUP BY k, TUMBLE(ts, INTERVAL '50' SECOND);
INSERT INTO o SELECT 'join', CAST((a.id, b.s) AS STRING) FROM few a JOIN e b ON a.id = 121 - b.id;
INSERT INTO o SELECT 'outer', CAST((a.id, b.id) AS STRING) FROM few a FULL JOIN few b ON a.id + 65 = b.id;
INSERT INTO o SELECT 'anti', CAST((id, s) AS STRING) FROM few WHERE id NOT IN (SELECT id - 52 FROM few);
INSERT INTO o SELECT 'interval', CAST((a.id, b.id) AS STRING) FROM few a LEFT JOIN few b ON a.k = b.k AND b.ts BETWEEN a.ts + INTERVAL '1' SECOND AND a.ts + INTERVAL '30' SECOND;
INSERT INTO o SELECT 'window-join', CAST((a.k, a.n, b.n) AS STRING) FROM (SELECT k, window_start, window_end, COUNT(*) n FROM TABLE(TUMBLE(TABLE e, DESCRIPTOR(ts), INTERVAL '45' SECOND)) GROUP BY k, window_start, window_end) a
  JOIN (SELECT k, window_start, window_end, id n FROM TABLE(TUMBLE(TABLE few, DESCRIPTOR(ts), INTERVAL '45' SECOND))) b
  ON a.k = b.k AND a.window_start = b.window_start AND a.window_end = b.window_end;
INSERT INTO o SELECT 'temporal', CAST((a.id, b.id) AS STRING) FROM few a JOIN latest FOR SYSTEM_TIME AS OF a.ts b ON a.k = b.v;
INSERT INTO o SELECT 'top', CAST((k, id, n) AS STRING) FROM (SELECT *, ROW_NUMBER() OVER (PARTITION BY k ORDER BY v DESC, id) n FROM e) WHERE n <= 2;
INSERT INTO o SELECT 'first', CAST((v, id) AS STRING) FROM (SELECT *, ROW_NUMBER() OVER (PARTITION BY v ORDER BY ts) n FROM e) WHERE n = 1;
INSERT INTO o SELECT 'window-top', CAST((window_end, id) AS STRING) FROM (SELECT *, ROW_NUMBER() OVER (PARTITION BY window_start, window_end ORDER BY v, id) n FROM TABLE(TUMBLE(TABLE e, DESCRIPTOR(ts), INTERVAL '45' SECOND))) WHERE n <= 2;
INSERT INTO o SELECT 'over', CAST((id, SUM(d) OVER (PARTITION BY s ORDER BY ts ROWS 2 PRECEDING)) AS STRING) FROM few;
INSERT INTO o SELECT 'lag', CAST((id, LAG(id, 1, 0) OVER (PARTITION BY k ORDER BY ts)) AS STRING) FROM few;
INSERT INTO o SELECT 'except', CAST((x, 0) AS STRING) FROM (SELECT id / 4 x FROM few EXCEPT SELECT (120 - id) / 4 FROM few);
INSERT INTO o SELECT 'match', CAST((s, x, y) AS STRING) FROM few MATCH_RECOGNIZE (PARTITION BY s ORDER BY ts MEASURES FIRST(A.id) AS x, B.id AS y PATTERN (A{2} B) DEFINE B AS B.id > A.id);
INSERT INTO o SELECT 'single', CAST((id, (SELECT v FROM e WHERE id = 7)) AS STRING) FROM few;
INSERT INTO o SELECT 'sort', CAST(id AS STRING) FROM e ORDER BY ts;
END;
