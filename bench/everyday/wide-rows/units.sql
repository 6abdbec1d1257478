CREATE TEMPORARY TABLE sink (van STRING, ts TIMESTAMP(3), s0 DOUBLE, s1 DOUBLE, s2 DOUBLE, s3 DOUBLE, s4 DOUBLE, s5 DOUBLE,
  s6 DOUBLE, s7 DOUBLE, s8 DOUBLE, s9 DOUBLE, s10 DOUBLE, s11 DOUBLE, s12 DOUBLE, s13 DOUBLE, s14 DOUBLE, s15 DOUBLE)
  WITH (${sink});
INSERT INTO sink
SELECT van, ts, s0 * 1.8 + 32, s1 * 1.8 + 32, s2 * 1.8 + 32, s3 * 1.8 + 32, s4 * 1.8 + 32, s5 * 1.8 + 32, s6 * 1.8 + 32,
  s7 * 1.8 + 32, s8 * 1.8 + 32, s9 * 1.8 + 32, s10 * 1.8 + 32, s11 * 1.8 + 32, s12 * 1.8 + 32, s13 * 1.8 + 32, s14 * 1.8 + 32,
  s15 * 1.8 + 32
FROM sensors;
