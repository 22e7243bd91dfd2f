# The accounts that Waybill buys labels from. This file has only the simulator, "waybill carriersim".
# "waybill init" replaces it with your own account. carriers.example.yaml has an entry for each kind of
# account, and docs/operators/carriers-yaml.md lists every field.

# The account for orders without a carrier.
default_carrier: sim

# The sender of orders without ship_from.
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
    base_url: http://127.0.0.1:8090
    account: SIM-1
    currency: USD
    # The simulator honours idempotency keys and lookups, unless it is started in another mode.
    class: keyed
    lookup_lag: 1s
    lookup_processing: 30s
