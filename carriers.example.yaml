## An entry for each kind of account. Copy those that you need into the list in carriers.yaml, and remove
## the leading "# ". Put each secret in waybill.env, under the name in secret_env.
##
## Remove "sandbox: true" to buy real labels. docs/operators/carriers-yaml.md lists every field.

# default_carrier: usps

# carriers:

## EasyPost. Add one entry for each carrier that you buy from. The sandbox needs a test key.
#   - name: easypost
#     kind: easypost
#     sandbox: true
#     # account: A1B2C3 # your number at a carrier that bills you directly, such as UPS or FedEx
#     secret_env: EASYPOST_API_KEY
#     # requests_per_minute: 300 # the limit for lists; none is published for purchases
#     options:
#       carrier: USPS # as in EasyPost's rates: USPS, UPS, UPSDAP, FedEx, FedExDefault, ...

## ShipEngine (ShipStation API). Add one entry for each connected carrier. The sandbox needs a test key.
#   - name: shipengine
#     kind: shipengine
#     sandbox: true
#     account: "your account" # as on ShipEngine's invoices, or on the carrier's if it bills you directly
#     secret_env: SHIPENGINE_API_KEY
#     # requests_per_minute: 200 # the sandbox allows 20; a label takes three, or four with a quote
#     options:
#       carrier_id: se-123456

## USPS.
#   - name: usps
#     kind: usps
#     sandbox: true
#     account: "1000405525" # the Enterprise Payment account
#     secret_env: USPS_CLIENT_SECRET
#     # requests_per_minute: 1 # new applications are reported to get 60 an hour; ask USPS for more
#     options:
#       client_id: your-consumer-key
#       crid: "12345678"
#       mid: "123456789"
#       manifest_mid: "987654321"

## UPS. Add the Rating and Tracking APIs to your application.
#   - name: ups
#     kind: ups
#     sandbox: true
#     account: A12345 # the shipper number
#     secret_env: UPS_CLIENT_SECRET
#     # ship_anyway: {daily_limit_cents: 20000} # after a lost response, risk a second charge instead of asking a person
#     options:
#       client_id: your-client-id

## FedEx. Both addresses need a phone number. The tracking credentials are those of a second project that has
## the Track API. They are optional, but without them Waybill cannot search for a lost purchase.
#   - name: fedex
#     kind: fedex
#     sandbox: true
#     account: "740561073"
#     secret_env: FEDEX_SECRET_KEY
#     tracking_secret_env: FEDEX_TRACKING_SECRET
#     # requests_per_minute: 6000 # FedEx allows a project 1,400 per 10 seconds
#     options:
#       client_id: your-api-key
#       tracking_client_id: your-tracking-api-key

## Easyship, for domestic labels. Both addresses need a phone number and an email address.
#   - name: easyship
#     kind: easyship
#     sandbox: true
#     account: CUS123456 # as on Easyship's invoices
#     secret_env: EASYSHIP_TOKEN
#     # requests_per_minute: 60 # the sandbox allows 6
#     options:
#       services: # your own names, with Easyship's courier ids
#         ground: c3e97b11-2842-44f1-84d1-afaa6b3f0a7c
#       contents: # declared for every parcel
#         description: Goods
#         category: fashion
#         value: "20.00"

## Any other carrier, through a connector that you run. docs/integrators/connectors.md shows how to write one.
#   - name: dpd
#     kind: http
#     base_url: http://127.0.0.1:8095
#     account: "4711" # as on the carrier's invoices
#     secret_env: CONNECTOR_SECRET
