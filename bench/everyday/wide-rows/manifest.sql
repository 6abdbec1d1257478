CREATE TEMPORARY TABLE sink (body STRING)
  WITH (${sink});
INSERT INTO sink
SELECT JSON_OBJECT('parcel' VALUE id, 'pounds' VALUE ROUND(kg * 2.2, 1), 'labels' VALUE labels,
  'from' VALUE JSON_OBJECT('hub' VALUE UPPER(hub), 'sender' VALUE sender), 'day' VALUE DATE_FORMAT(ts,
  'yyyy-MM-dd')) FROM parcels;
