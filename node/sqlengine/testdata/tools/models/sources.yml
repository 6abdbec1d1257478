version: 2
sources:
  - name: shop
    tables:
      - name: clicks
        config:
          type: streaming
          connector_properties: {connector: datagen, rows-per-second: 20}
        columns:
          - {name: id, data_type: INT}
