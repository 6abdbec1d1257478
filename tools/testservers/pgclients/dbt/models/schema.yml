sources:
  - {name: weir, schema: default_database, tables: [{name: numbers}]}
models:
  - name: by_remainder
    columns:
      - {name: k, data_tests: [unique, not_null]}
