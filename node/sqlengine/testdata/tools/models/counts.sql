{{ config(materialized='table', type='streaming', upgrade_mode='savepoint',
  connector_properties={'connector': 'blackhole'}, execution_config={'pipeline.name': 'clicks by kind'}) }}
SELECT kind, COUNT(*) AS n FROM {{ ref('kinds') }} GROUP BY kind
