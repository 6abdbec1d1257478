name: shop
version: "1.0.0"
config-version: 2
profile: shop
seeds:
  shop:
    +connector_properties: {connector: blackhole}
