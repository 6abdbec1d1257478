sources:
  - name: shop
    tables:
      - {name: customers, columns: [{name: id, data_tests: [unique]}]}
      - {name: orders, config: {loaded_at_field: placed, freshness: {warn_after: {count: 1, period: day}}}}
models:
  - name: stg_orders
    columns:
      - {name: state, data_tests: [{accepted_values: {arguments: {values: [n, p, r]}, config: {store_failures: true}}}]}
  - name: spending
    columns:
      - {name: id, data_tests: [unique, not_null, {relationships: {arguments: {to: "ref('stg_customers')", field: id}}}]}
unit_tests:
  - name: no_sales
    model: spending
    given:
      - {input: "ref('stg_customers')", rows: [{name: Di}]}
      - {input: "ref('sales')", rows: []}
    expect: {rows: [{name: Di, total: 0}]}
