CREATE TEMPORARY TABLE sink (van STRING, ends TIMESTAMP(3), mean0 DOUBLE, peak0 DOUBLE, mean1 DOUBLE, peak1 DOUBLE, mean2 DOUBLE,
  peak2 DOUBLE, mean3 DOUBLE, peak3 DOUBLE, mean4 DOUBLE, peak4 DOUBLE, mean5 DOUBLE, peak5 DOUBLE, mean6 DOUBLE, peak6 DOUBLE,
  mean7 DOUBLE, peak7 DOUBLE, mean8 DOUBLE, peak8 DOUBLE, mean9 DOUBLE, peak9 DOUBLE, mean10 DOUBLE, peak10 DOUBLE, mean11 DOUBLE,
  peak11 DOUBLE, mean12 DOUBLE, peak12 DOUBLE, mean13 DOUBLE, peak13 DOUBLE, mean14 DOUBLE, peak14 DOUBLE, mean15 DOUBLE,
  peak15 DOUBLE)
  WITH (${sink});
INSERT INTO sink
SELECT van, window_end, AVG(s0), MAX(s0), AVG(s1), MAX(s1), AVG(s2), MAX(s2), AVG(s3), MAX(s3), AVG(s4), MAX(s4), AVG(s5),
  MAX(s5), AVG(s6), MAX(s6), AVG(s7), MAX(s7), AVG(s8), MAX(s8), AVG(s9), MAX(s9), AVG(s10), MAX(s10), AVG(s11), MAX(s11),
  AVG(s12), MAX(s12), AVG(s13), MAX(s13), AVG(s14), MAX(s14), AVG(s15), MAX(s15)
FROM TABLE(HOP(TABLE sensors, DESCRIPTOR(ts), INTERVAL '1' MINUTE, INTERVAL '10' MINUTE)) GROUP BY van, window_start, window_end;
