# The accounts for docker-compose.yml. Their secrets go in compose.env. docs/operators/carriers-yaml.md lists every field.
default_carrier: sim

default_ship_from:
  name: Dispatch
  company: Northwind Depot
  street1: 1 Dock Road
  city: Reno
  state: NV
  postal_code: "89501"
  country: US

carriers:
  - name: sim
    kind: sim
    base_url: http://carriersim:8090
    account: SIM-1
    currency: USD
    class: keyed
    lookup_lag: 1s
    lookup_processing: 30s
