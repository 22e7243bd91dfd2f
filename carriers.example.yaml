## Entries for real carriers. Copy those you need into carriers.yaml, which explains the common
## settings, and remove the leading "# ". "waybill doctor" warns of a short timeout or quiet period.

## Test an entry with "waybill carriers verify NAME"; see docs/operators/carriers.md.
## For a proxy or a private CA, add proxy_env or ca_file to an entry; see docs/operators/security.md.

# default_carrier: usps

## FedEx needs a phone number, and Easyship an email address too.
# default_ship_from:
#   name: Dispatch
#   company: Northwind Depot
#   street1: 1 Dock Road
#   city: Reno
#   state: NV
#   postal_code: "89501"
#   country: US
#   phone: "+1 775 555 0100"
#   email: dock@example.org

# carriers:

## USPS. A lost purchase is recovered by reprinting with its key. If "carriers verify" cannot do that for
## your account, use class blind and omit lookup_lag and lookup_processing.
## Keys belong to one customer: before changing client_id, crid, mid or manifest_mid, see
## docs/operators/undetectable.md. GET /v1/carriers lists the services.
#   - name: usps
#     kind: usps
#     base_url: https://apis.usps.com # sandbox: https://apis-tem.usps.com
#     account: "1000405525" # the Enterprise Payment account
#     currency: USD
#     class: lookup
#     lookup_lag: 10s # neither time is stated by USPS
#     lookup_processing: 2m
#     timeout: 65s
#     lease: 90s
#     # requests_per_minute: 1 # new applications are reported to get 60 an hour; ask USPS for more
#     secret_env: USPS_CLIENT_SECRET
#     options:
#       client_id: your-consumer-key
#       crid: "12345678" # of both the payer and the label owner
#       mid: "123456789"
#       manifest_mid: "987654321"
#       mailing_days: 0 # days from the order to the earliest default ship date, at most 6
#       price_type: commercial # the prices of quotes: commercial, contract or retail

## FedEx. Always blind. Both addresses need a phone number; fallback_phone supplies a missing one.
## To search for lost purchases, add the credentials of a second FedEx project that has the Track API.
#   - name: fedex
#     kind: fedex
#     base_url: https://apis.fedex.com # sandbox: https://apis-sandbox.fedex.com
#     account: "740561073"
#     currency: USD
#     class: blind
#     timeout: 65s
#     lease: 90s
#     requests_per_minute: 6000 # FedEx allows a project 1,400 per 10 seconds
#     secret_env: FEDEX_SECRET_KEY
#     tracking_secret_env: FEDEX_TRACKING_SECRET # or tracking_secret_file
#     options:
#       client_id: your-api-key
#       tracking_client_id: your-tracking-api-key
#       replace_lost_labels: false # true cancels a lost label and buys another
#       pickup_type: USE_SCHEDULED_PICKUP # or CONTACT_FEDEX_TO_SCHEDULE, DROPOFF_AT_FEDEX_LOCATION

## Easyship, API version 2023-01, for domestic labels. Both addresses need a phone number and an email
## address. Services map your own names to courier ids. A resent key needs an identical request: before changing
## ids, currency or contents, see docs/operators/undetectable.md.
#   - name: easyship
#     kind: easyship
#     base_url: https://public-api.easyship.com/2023-01
#     account: CUS123456 # as on Easyship's invoices
#     currency: USD
#     class: keyed
#     key_window: 24h
#     key_margin: 1h
#     lookup_lag: 30s # by platform_order_number; neither time is stated by Easyship
#     lookup_processing: 3m
#     timeout: 65s
#     lease: 90s
#     requests_per_minute: 60 # the sandbox allows 6
#     secret_env: EASYSHIP_TOKEN
#     options:
#       services:
#         ground: c3e97b11-2842-44f1-84d1-afaa6b3f0a7c
#       contents: # declared for every parcel
#         description: Goods
#         category: fashion
#         value: "20.00"
#       document_hosts: [] # further hosts that labels may be fetched from

## EasyPost: one entry per carrier behind it. Services have EasyPost's names.
#   - name: easypost
#     kind: easypost
#     base_url: https://api.easypost.com/v2
#     account: easypost # its reports name no account, so reconciliation uses this one
#     currency: USD
#     class: lookup
#     lookup_lag: 10s
#     lookup_processing: 2m # twice the 60 s for which EasyPost's own client waits
#     timeout: 65s
#     lease: 150s # two calls, one after the other
#     requests_per_minute: 300 # the limit for lists; none is published for purchases
#     secret_env: EASYPOST_API_KEY # a test key buys test labels
#     options:
#       carrier: USPS # as in its rates: USPS, UPS, UPSDAP, FedEx, FedExDefault, ...
#       # carrier_account: ca_0123456789abcdef # if you have several with this carrier; else the cheapest
#       services: [GroundAdvantage, Priority, Express] # omit to allow all

## ShipEngine (ShipStation API): one entry per connected carrier. Services are ShipEngine's codes.
#   - name: shipengine
#     kind: shipengine
#     base_url: https://api.shipengine.com/v1
#     account: "your account" # as ShipEngine's invoices spell it
#     currency: USD
#     class: lookup
#     lookup_lag: 10s
#     lookup_processing: 130s # twice the 65 s for which ShipEngine's own client waits
#     timeout: 70s
#     lease: 160s # two calls, one after the other
#     requests_per_minute: 200 # a label takes three, or four with a quote; the sandbox allows 20
#     secret_env: SHIPENGINE_API_KEY
#     options:
#       carrier_id: se-123456 # the account with the carrier, as GET /v1/carriers shows it
#       services: [usps_ground_advantage, usps_priority_mail] # omit to allow all
#       # document_hosts: [labels.example.com] # further hosts that labels may be fetched from

## UPS. Add the Rating and Tracking APIs to your application. Class blind searches for lost purchases.
## Use class lookup, which also resends, only after measuring the lag with "waybill carriers verify ups".
## Services: 03 Ground, 93 Ground Saver, 12 3 Day Select, 02 2nd Day Air, 59 2nd Day Air A.M., 13 Next Day Air Saver,
## 01 Next Day Air, 14 Next Day Air Early; abroad 11 Standard, 08 Expedited, 65 Saver, 07 Express, 74 Express 12:00,
## 54 Express Plus. List any other code in extra_services.
#   - name: ups
#     kind: ups
#     base_url: https://onlinetools.ups.com # sandbox: https://wwwcie.ups.com
#     account: A12345 # the shipper number
#     currency: USD
#     class: blind
#     timeout: 65s
#     lease: 90s
#     secret_env: UPS_CLIENT_SECRET
#     options:
#       client_id: your-client-id
#       search: true
