# The carrier accounts. WAYBILL_CARRIERS names this file, and all processes must read the same one.
# Unknown fields are errors. carriers.example.yaml has an entry for each real carrier.

# Used for orders without a carrier.
default_carrier: sim

# Used for orders without ship_from. Every account must accept it.
default_ship_from:
  name: Dispatch
  company: Northwind Depot
  street1: 1 Dock Road
  city: Reno
  state: NV
  postal_code: "89501"
  country: US

# The warehouse's time zone, for ship dates; an account may set its own. Default: the main zone of
# the sender's state in the US, Canada and Australia, and UTC elsewhere.
# time_zone: America/Los_Angeles

carriers:
  - name: sim # used in orders, metrics and reports
    kind: sim # the adapter
    base_url: http://127.0.0.1:8090
    account: SIM-1 # as on the carrier's invoices
    currency: USD # a label priced in another currency needs manual review

    # How an unknown outcome is resolved. A class that the carrier does not offer is refused.
    #   keyed   resend the purchase with the same idempotency key
    #   lookup  look the purchase up, and resend only if the carrier shows none
    #   blind   never resend; a search, an invoice or an operator settles the intent
    class: keyed

    # keyed: how long the carrier remembers a key (default: forever), and a margin for clock skew.
    # Older intents fall back to lookup or blind.
    # key_window: 24h
    # key_margin: 1h

    # The longest time until a label appears in a lookup, and the longest time that a purchase may
    # still take effect after a timeout. Omit both if the carrier has no lookup.
    lookup_lag: 1s
    lookup_processing: 30s

    # The time limit of one call, and the longer lease of one attempt. Default: the worker's settings.
    # timeout: 20s
    # lease: 30s

    # extra_services: [NEW_SERVICE] # USPS, UPS or FedEx service codes that this release does not list

    # Limits; all are off by default.
    # requests_per_minute: 3000 # API requests of all processes, including lookups and quotes
    # rate_per_second: 50 # purchases per worker
    # daily_spend_limit_cents: 500000 # orders are held once it is reached
    # spend_limit_day: local # resets that limit at midnight in time_zone; the default is utc
    # buy_within: 24h # the deadline of orders without buy_by

    # The default ship date is the next collection day.
    # collection_days: [mon, tue, wed, thu, fri] # the default; USPS adds sat
    # cutoff: "16:30" # later orders miss today's collection
    # closed_dates: [2027-12-24] # in addition to US holidays

    # Sent in place of a missing or unusable phone number or email address.
    # fallback_phone: +1 775 555 0100
    # fallback_email: dock@example.org

    # returns_prepaid: true # return labels are charged when created, not when used

    # Checks labels for a first scan, to find those that were never shipped; off by default.
    # tracking: {daily_requests: 1000} # see docs/integrators/unused-labels.md

    # Where to read the secret. A file is read again when the carrier refuses the secret.
    # secret_file: /run/secrets/sim # a relative path starts at this file's folder
    # secret_env: WAYBILL_SIM_SECRET
