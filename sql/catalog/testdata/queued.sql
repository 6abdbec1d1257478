CREATE TABLE `default_catalog`.`default_database`.`m17` (
  `n` BIGINT NOT NULL
)
WITH (
  'connector' = 'materialized',
  'freshness' = '3m0s',
  'id' = 'L2HJH4YHBSJTLPSP2ILQA65FNG',
  'inputs' = '[{"path":["default_catalog","default_database","bag"],"kind":"materialized","text":"CREATE TABLE `default_catalog`.`default_database`.`bag` (\n  `g` VARCHAR(2147483647),\n  `n` INT\n)\nWITH (\n  ''connector'' = ''materialized'',\n  ''freshness'' = ''3m0s'',\n  ''id'' = ''Y5TFXSSLQF7PBADKLYV6H2FMAW'',\n  ''jobs'' = '''',\n  ''key'' = ''''\n)","from":"default_catalog.default_database.bag"}]',
  'jobs' = '',
  'key' = '',
  'queued' = 'gtmzps7ooc'
)
AS SELECT COUNT(*) AS n FROM `default_catalog`.`default_database`.`bag`