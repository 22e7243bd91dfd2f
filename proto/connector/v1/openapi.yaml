openapi: 3.1.0
info:
  title: Waybill connector protocol
  version: "1"
  description: |
    A connector is a web service that translates Waybill's requests for one carrier account. Waybill is the client, and
    the paths below are relative to the account's `base_url`. Only `GET /declaration` and `POST /labels` are required.

    Four rules prevent a second charge:

    1. Never repeat a purchase at the carrier, and turn off the retries of your HTTP client and of any proxy.
       Waybill decides when a repeat is safe.
    2. Set `outcome` in an error only if you are certain that the request sold nothing.
    3. Return an empty list from a lookup only if the carrier itself says that it has no such label.
    4. Do not start a purchase after the time in `Waybill-Deadline`.

    Bodies are UTF-8 JSON with `Content-Type: application/json`. Waybill follows no redirect. It waits for the account's
    `timeout`, and reads at most 5 MiB of a response, plus 512 KiB for each further piece.

    Version 1 only grows: later releases may add optional fields, options and operations. Both sides must ignore fields
    that they do not know. Waybill sends a new option only to a connector that declares it.
servers:
  - url: http://127.0.0.1:8095
    description: The account's `base_url`. This example is a connector on the same host as Waybill.
security:
  - secret: []
  - {}
paths:
  /declaration:
    get:
      operationId: declare
      summary: Declare what the connector offers
      description: |
        Waybill requests this every 30 seconds, and before each purchase and lookup. It sends the purchase only if the
        response is a valid declaration, so an outage or a wrong secret puts no order in doubt. Require the secret here too.
        Respond without calling the carrier, within 5 seconds and with at most 64 KiB.

        Waybill keeps the last valid declaration in its database, so it accepts orders while the connector is down.
      responses:
        "200":
          description: The declaration.
          content:
            application/json:
              schema: {$ref: "#/components/schemas/Declaration"}
        default: {$ref: "#/components/responses/Error"}
  /labels:
    post:
      operationId: buy
      summary: Buy a label
      description: |
        Send one purchase to the carrier. Once it is sent, finish it even if Waybill disconnects, because a later lookup or
        repeat can still deliver the label.

        Every attempt for an order has the same body, with two exceptions. If no earlier attempt can have bought a label,
        a `ship_date` that has passed moves to the account's next collection day. After a restore of Waybill's database, a
        lost order is accepted again, so its default `ship_date` or the spelling of its addresses may differ. In both cases
        the key stays the same, and must still buy at most one label.

        A connector of class `keyed` has further duties:

        - Sell at most one label per key, also to concurrent requests and after a restart.
        - Respond to a repeat with the first label, even if its service is no longer offered.
        - While the first request is in flight, either wait for its result or respond to the repeat with 409.
        - Do not remember a refusal, because Waybill may try again with the same key.
        - Do not refuse a key that has a label, because the refusal would keep Waybill from getting that label. Only the
          statuses that concern the whole account are allowed: 401, 402, 403 and 429.
      parameters:
        - $ref: "#/components/parameters/IdempotencyKey"
        - name: Waybill-Deadline
          in: header
          description: |
            When Waybill stops waiting, in seconds since 1970-01-01 UTC. If that time has passed before you call the carrier,
            respond with 503 and the outcome `not_bought` instead.
          schema: {type: string, pattern: "^[0-9]+[.][0-9]{3}$"}
      requestBody:
        required: true
        content:
          application/json:
            schema:
              $ref: "#/components/schemas/Order"
              required: [reference, service]
              properties:
                reference: {$ref: "#/components/schemas/Reference"}
                service: {$ref: "#/components/schemas/Service"}
      responses:
        "201":
          description: The label was bought, by this request or by an earlier one with the same key. Waybill accepts a label with any 2xx status.
          content:
            application/json:
              schema: {$ref: "#/components/schemas/Label"}
        default:
          description: |
            An error. Without `outcome`, Waybill assumes that the label may have been sold, whatever the status.
            It also ignores an `outcome` with a status below 400, with status 409, or beside a `label_id` or `tracking_no`.

            | Status | `outcome` | What Waybill does |
            |---|---|---|
            | 400, 422 | `rejected` | Ends the order as rejected, or tries its next choice |
            | 401, 403 | `not_bought` | Holds the account until its credentials work |
            | 402 | `not_bought` | Holds the account until it has funds |
            | 429 | `not_bought` | Slows the account down, for `Retry-After` if that is set |
            | 503, or any other error | `not_bought` | Tries again |
            | 409 with code `key_mismatch` | none | Asks for a review, because the key was used for another order |
            | Any | none | Resolves the doubt as the account's class allows |

            With status 401, 402, 403, 429 or 5xx, `rejected` counts as `not_bought`, because the order itself is not at fault.
          headers:
            Retry-After:
              schema: {type: string}
          content:
            application/json:
              schema: {$ref: "#/components/schemas/Error"}
    get:
      operationId: lookup
      summary: Find the labels with a reference
      description: |
        Requires the operation `lookup`. An empty list is evidence that nothing was sold, and can lead to another purchase.
        So ask the carrier, not a record that a crash could lose, and respond with an error if the carrier does.
        Do not declare `lookup` for a search that can miss a label.
      parameters:
        - {name: reference, in: query, required: true, schema: {$ref: "#/components/schemas/Reference"}}
      responses:
        "200":
          description: All labels that were sold with this reference, oldest first, including voided ones.
          content:
            application/json:
              schema:
                type: object
                required: [labels]
                properties:
                  labels: {type: array, items: {$ref: "#/components/schemas/Label"}}
        default: {$ref: "#/components/responses/Error"}
  /labels/{label_id}/void:
    post:
      operationId: void
      summary: Void a label with all its pieces
      description: |
        Requires the operation `void`. Waybill repeats a void after an error, so a second void must succeed too.

        An operator can repeat a refused void, with the same `Idempotency-Key`. Ask the carrier again, and do not replay
        the refusal. Never report a label as voided if the carrier says that it has been used.

        Pass on the carrier's own code and message with a refusal. If the carrier fails or asks you to wait, respond with
        an error, such as status 503.
      parameters:
        - $ref: "#/components/parameters/LabelID"
        - $ref: "#/components/parameters/IdempotencyKey"
      requestBody:
        required: true
        content:
          application/json:
            schema: {type: object}
      responses:
        "200":
          description: |
            The carrier's decision. The code `already_voided` counts as success, in a refusal or in an error, unless the
            message says that the label has been used. Waybill repeats the void if a refusal's code or message reports a
            temporary failure, such as `timeout` or "try again later".
          content:
            application/json:
              schema:
                type: object
                required: [status]
                properties:
                  status: {enum: [voided, refused]}
                  code:
                    type: string
                    description: |
                      The reason for a refusal. With the status `voided`, the code `nothing_to_refund` says that the label is
                      unused and that the carrier bills it only if it is scanned. Waybill then expects no refund. Keep such
                      a label `active` in lookups, and give the same response to a second void while it is unused.
                  message: {type: string, description: "The carrier's explanation of a refusal. Waybill redacts it."}
        "404":
          description: The carrier has no such label. Waybill records the void as refused, with the same exceptions as for status 200.
          content:
            application/json:
              schema: {$ref: "#/components/schemas/Error"}
        default: {$ref: "#/components/responses/Error"}
  /labels/{label_id}/pieces:
    get:
      operationId: documents
      summary: Fetch a label's documents
      description: |
        Requires the operation `documents`. Waybill requests this if a label or one of its pieces came without a document,
        and tries again after an error. A label for one parcel has one piece.
      parameters:
        - $ref: "#/components/parameters/LabelID"
        - {name: label_format, in: query, required: true, schema: {$ref: "#/components/schemas/Format"}}
      responses:
        "200":
          description: All pieces, in the order of the purchase.
          content:
            application/json:
              schema:
                type: object
                required: [pieces]
                properties:
                  pieces:
                    type: array
                    minItems: 1
                    items: {$ref: "#/components/schemas/LabelPiece", required: [document]}
        default: {$ref: "#/components/responses/Error"}
  /rates:
    post:
      operationId: rates
      summary: Quote prices
      description: |
        Requires the operation `rates`. The order's `reference` is empty. An empty `service` asks for all services.
        Respond with 400 or 422 if the carrier refuses the shipment.
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: "#/components/schemas/Order"}
      responses:
        "200":
          description: The prices, including the order's options.
          content:
            application/json:
              schema:
                type: object
                required: [rates]
                properties:
                  rates:
                    type: array
                    items:
                      type: object
                      required: [service, cost_cents, currency]
                      properties:
                        service: {$ref: "#/components/schemas/Service"}
                        cost_cents: {type: integer, minimum: 1, description: "The price before tax, like that of a label."}
                        currency: {$ref: "#/components/schemas/Currency"}
                        delivery_days: {type: integer, minimum: 0}
        default: {$ref: "#/components/responses/Error"}
  /manifests:
    post:
      operationId: manifest
      summary: Create an end-of-day manifest
      description: |
        Requires the operation `manifests`. The parcels have one ship date and one origin. After a lost response, Waybill
        searches for the manifest before it sends the request again.
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: "#/components/schemas/ManifestRequest"}
      responses:
        "201":
          description: The forms that the carrier made.
          content:
            application/json:
              schema: {$ref: "#/components/schemas/Manifests"}
        "202":
          description: The carrier is still making the forms. Waybill searches until they appear.
          content:
            application/json:
              schema:
                type: object
                required: [request_id]
                properties:
                  request_id: {$ref: "#/components/schemas/ID"}
        "422":
          description: The carrier made no form. Waybill sends the manifest again without the parcels in `refused`.
          content:
            application/json:
              schema: {$ref: "#/components/schemas/Error"}
        default: {$ref: "#/components/responses/Error"}
  /manifests/search:
    post:
      operationId: findManifests
      summary: Find the manifests that list any of the parcels
      description: Requires the operation `manifests`. An empty list lets Waybill send the manifest again.
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: "#/components/schemas/ManifestRequest"}
      responses:
        "200":
          description: The forms.
          content:
            application/json:
              schema: {$ref: "#/components/schemas/Manifests"}
        default: {$ref: "#/components/responses/Error"}
  /tracking:
    post:
      operationId: track
      summary: Track parcels
      description: Requires the operation `tracking`. The request must cost nothing at the carrier.
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              required: [tracking_nos]
              properties:
                tracking_nos: {type: array, minItems: 1, maxItems: 50, items: {$ref: "#/components/schemas/TrackingNo"}}
      responses:
        "200":
          description: One entry for each parcel.
          content:
            application/json:
              schema:
                type: object
                required: [parcels]
                properties:
                  parcels: {type: array, items: {$ref: "#/components/schemas/TrackedParcel"}}
        default: {$ref: "#/components/responses/Error"}
components:
  securitySchemes:
    secret:
      type: http
      scheme: bearer
      description: The account's `secret_env` or `secret_file`. Refuse a wrong secret with 401 and the outcome `not_bought`.
  parameters:
    IdempotencyKey:
      name: Idempotency-Key
      in: header
      required: true
      description: Waybill's carrier key. Every connector receives it, but Waybill relies on it only for an account of class `keyed`.
      schema: {type: string, pattern: "^carrier:", maxLength: 255}
    LabelID:
      name: label_id
      in: path
      required: true
      schema: {$ref: "#/components/schemas/ID"}
  responses:
    Error:
      description: The request failed.
      content:
        application/json:
          schema: {$ref: "#/components/schemas/Error"}
  schemas:
    Declaration:
      type: object
      required: [protocol_version, services, label_formats]
      properties:
        protocol_version: {const: 1}
        class:
          enum: [keyed, lookup, blind]
          default: blind
          description: |
            The strongest class that the connector supports. Waybill uses the class in `carriers.yaml`, and holds the
            account if that is stronger than this one. Class `lookup` requires the operation `lookup`.
        key_window_seconds:
          type: integer
          minimum: 0
          maximum: 315360000
          description: Required with class `keyed`. How long a key is remembered, or 0 for ever.
        sandbox:
          type: boolean
          default: false
          description: |
            True if purchases cost nothing. Waybill marks the labels as test labels. If the value changes, Waybill holds the account
            until it restarts, and then treats the connector as another account, which does not buy the waiting orders.
        services: {type: array, minItems: 1, maxItems: 500, items: {$ref: "#/components/schemas/Service"}}
        ground_services:
          type: array
          items: {$ref: "#/components/schemas/Service"}
          description: |
            The services that never fly, and that may carry `lithium_ground_only` and `limited_quantity`. Waybill sends
            these goods only within one country, and in the US only within the 48 contiguous states and DC.
        label_formats: {type: array, minItems: 1, items: {$ref: "#/components/schemas/Format"}}
        label_sizes:
          type: array
          default: [4x6]
          description: The sizes that an order may name for a PDF. Without `label_size`, return a 4x6 label if the carrier has one.
          items: {enum: [4x6, a6, a4, letter]}
        operations:
          type: array
          description: The optional routes that the connector serves.
          items: {enum: [lookup, void, rates, documents, manifests, tracking]}
        options:
          type: array
          description: |
            The options that the connector passes to the carrier. Waybill refuses an order with any other option with
            status 400. As at every carrier, `references` and `residential` are hints and are never refused.

            Most options arrive in the order's `options`. `references`, `ship_date` and `return_address` are fields of the order itself, and
            `residential` is a field of an address. If you declare `ship_date`, every order has one, because Waybill
            fills in the next collection day.
          items:
            enum:
              - references
              - residential
              - ship_date
              - signature
              - insured_value
              - saturday_delivery
              - packaging
              - billing
              - label_dpi
              - return
              - customs
              - customs.duties_paid_by
              - customs.undeliverable
              - customs.export_filing.itn
              - customs.export_filing.b13a
              - customs.items.product_ids.merchant
              - customs.items.product_ids
              - dangerous_goods
              - dry_ice
              - alcohol
              - return_address
        packaging:
          type: array
          maxItems: 500
          description: The carrier's packaging codes. If there are none, the option `packaging` takes any code.
          items: {$ref: "#/components/schemas/ID"}
        limits: {$ref: "#/components/schemas/Limits"}
        prepaid:
          type: boolean
          default: false
          description: True if a label is paid for at purchase, so that only a void recovers the money for an unused one.
        void_window_days:
          type: integer
          minimum: 1
          maximum: 365
          default: 30
          description: How long the carrier accepts a void.
      if:
        required: [class]
        properties:
          class: {const: keyed}
      then:
        required: [key_window_seconds]
    Limits:
      type: object
      description: Waybill shortens or refuses what exceeds these limits when it accepts an order.
      properties:
        max_weight_g: {type: integer, minimum: 1, maximum: 1000000, default: 70000, description: Per parcel.}
        max_side_mm: {type: integer, minimum: 1, maximum: 100000, default: 2000}
        max_pieces: {type: integer, minimum: 1, maximum: 40, default: 1, description: Parcels per shipment.}
        max_address_line:
          type: integer
          minimum: 10
          maximum: 200
          default: 35
          description: Characters in a name, company, street line, city or state.
        max_customs_items: {type: integer, minimum: 1, maximum: 999, default: 99}
        needs_dimensions: {type: boolean, default: false}
        needs_phone: {type: boolean, default: false}
        needs_email: {type: boolean, default: false}
    Order:
      type: object
      description: The order after Waybill has normalised and validated it. Fields that are not used are omitted.
      required: [reference, service, weight_g, ship_from, ship_to, label_format]
      properties:
        reference:
          type: string
          description: Unique for the order. Give it to the carrier, so that lookups and invoices show it.
        service: {type: string}
        weight_g: {type: integer, minimum: 1, description: "Rounded up. With `pieces`, their total."}
        dimensions_mm: {$ref: "#/components/schemas/Dimensions"}
        exact: {$ref: "#/components/schemas/ExactMeasures"}
        pieces:
          type: array
          minItems: 2
          maxItems: 40
          items:
            type: object
            required: [weight_g]
            properties:
              weight_g: {type: integer, minimum: 1}
              dimensions_mm: {$ref: "#/components/schemas/Dimensions"}
              exact: {$ref: "#/components/schemas/ExactMeasures"}
              insured_value: {$ref: "#/components/schemas/Amount"}
        ship_from: {$ref: "#/components/schemas/Address"}
        ship_to: {$ref: "#/components/schemas/Address"}
        return_address:
          $ref: "#/components/schemas/Address"
          description: The sender to print, who also receives an undeliverable parcel. The price depends on `ship_from`.
        label_format: {$ref: "#/components/schemas/Format"}
        references: {type: array, maxItems: 2, items: {type: string, maxLength: 30}, description: Text to print on the label.}
        ship_date: {type: string, format: date}
        time_zone: {type: string, description: The warehouse's IANA time zone.}
        max_cost_cents:
          type: integer
          description: |
            The caller's limit for the price before tax. Waybill voids a label that costs more. If you know the price in advance, you can
            reject the order with the code `over_price` instead.
        pay_on_use: {type: boolean, description: A return label that should be billed only when it is scanned.}
        options: {$ref: "#/components/schemas/Options"}
    Options:
      type: object
      properties:
        signature: {enum: [none, standard, adult]}
        insured_value: {$ref: "#/components/schemas/Amount"}
        saturday_delivery: {type: boolean}
        dangerous_goods:
          description: Reject the order, and return no rate, if the service or route cannot carry these goods.
          enum:
            - lithium_unmarked
            - lithium_ion_in_equipment
            - lithium_ion_with_equipment
            - lithium_metal_in_equipment
            - lithium_metal_with_equipment
            - lithium_ground_only
            - limited_quantity
        dry_ice_ng: {type: integer, format: int64, minimum: 1, description: "The option `dry_ice`: its weight in nanograms. A gram is 1,000,000,000."}
        alcohol: {enum: [consumer, licensee], description: The kind of recipient.}
        packaging: {type: string}
        billing:
          type: object
          required: [payer, account, country]
          properties:
            payer: {enum: [recipient, third_party]}
            account: {type: string}
            postal_code: {type: string}
            country: {$ref: "#/components/schemas/Country"}
        label_size: {enum: [4x6, a6, a4, letter]}
        label_dpi: {enum: [203, 300]}
        return: {type: boolean, description: "`ship_from` is the customer, and `ship_to` the warehouse."}
        customs: {$ref: "#/components/schemas/Customs"}
    Customs:
      type: object
      required: [contents, currency, items]
      properties:
        contents: {enum: [merchandise, gift, documents, sample, return, other]}
        explanation: {type: string}
        buyer: {enum: [consumer, business]}
        currency: {$ref: "#/components/schemas/Currency"}
        items:
          type: array
          minItems: 1
          items:
            type: object
            required: [description, quantity, unit_value_cents, net_weight_g, origin]
            properties:
              description: {type: string}
              quantity: {type: integer}
              unit_value_cents: {type: integer}
              net_weight_g: {type: integer, description: Of the whole line.}
              hs_code: {type: string}
              origin: {$ref: "#/components/schemas/Country"}
              product_ids:
                type: object
                properties:
                  merchant: {type: string}
                  manufacturer: {type: string}
                  gtin: {type: string}
        duties_paid_by: {enum: [recipient, sender], default: recipient}
        tax_ids:
          type: array
          items:
            type: object
            required: [party, type, number, country]
            properties:
              party: {enum: [sender, recipient]}
              type: {enum: [ioss, eori, vat, other]}
              number: {type: string}
              country: {$ref: "#/components/schemas/Country"}
        export_filing:
          type: object
          properties:
            itn: {type: string}
            exemption: {type: string}
            b13a: {type: string}
            b13a_number: {type: string}
        undeliverable: {enum: [return, abandon], default: return}
        signer: {type: string}
        invoice_no: {type: string}
    Address:
      type: object
      description: In an order, an address always has `name`, `street1`, `city` and `country`.
      properties:
        name: {type: string}
        company: {type: string}
        street1: {type: string}
        street2: {type: string}
        city: {type: string}
        state: {type: string}
        postal_code: {type: string}
        country: {$ref: "#/components/schemas/Country"}
        phone: {type: string}
        phone_extension: {type: string}
        email: {type: string}
        residential: {type: boolean}
    Dimensions:
      type: object
      description: Rounded up to whole millimetres.
      required: [length, width, height]
      properties:
        length: {type: integer, minimum: 1}
        width: {type: integer, minimum: 1}
        height: {type: integer, minimum: 1}
    ExactMeasures:
      type: object
      description: |
        The measures that are not whole grams or millimetres, in nanograms and nanometres. Use them for a carrier that
        takes pounds and inches: one pound is rounded up to 454 g, which would be billed as two pounds.
      properties:
        weight_ng: {type: integer}
        length_nm: {type: integer}
        width_nm: {type: integer}
        height_nm: {type: integer}
    Amount:
      type: object
      required: [amount_cents, currency]
      properties:
        amount_cents: {type: integer}
        currency: {$ref: "#/components/schemas/Currency"}
    Label:
      type: object
      description: Waybill does not deliver a label whose reference, service or currency differs from the order's. The order stays in doubt.
      required: [label_id, reference, tracking_no, service, currency]
      oneOf:
        - required: [cost_cents]
        - required: [cost_unknown]
      properties:
        label_id:
          $ref: "#/components/schemas/ID"
          description: |
            Names the label in later requests. Use an id that the carrier's portal shows, such as the tracking number, because
            an operator must enter it to settle an order whose response was lost.
        reference: {$ref: "#/components/schemas/Reference"}
        tracking_no: {$ref: "#/components/schemas/TrackingNo"}
        service: {$ref: "#/components/schemas/Service"}
        cost_cents:
          type: integer
          minimum: 0
          description: |
            The price of the whole shipment, in the currency's minor unit, written without a decimal point. Include surcharges,
            and leave out tax such as VAT or GST. Waybill compares this amount with other carriers' prices, and with an invoice's
            charges before tax.
        cost_unknown: {const: true, description: Replaces `cost_cents` if the carrier states no price.}
        currency: {$ref: "#/components/schemas/Currency"}
        weight_g:
          type: integer
          minimum: 1
          description: Waybill adopts a label from a lookup only if this equals the order's weight. Omit it if the carrier rounds weights.
        delivery_days: {type: integer, minimum: 0}
        document:
          $ref: "#/components/schemas/Document"
          description: |
            In the order's `label_format`. If you have bought the label but cannot get its document, omit this field.
            The label still counts as bought.
        commercial_invoice: {$ref: "#/components/schemas/Document"}
        forms:
          type: array
          description: Further documents of the shipment.
          items:
            type: object
            required: [kind, document]
            properties:
              kind: {enum: [commercial_invoice, customs_form, packing_slip, high_value_report, auxiliary_label, receipt]}
              document: {$ref: "#/components/schemas/Document"}
              copies: {type: integer, minimum: 1, maximum: 20, default: 1}
        pieces:
          type: array
          description: Required for an order with `pieces`, in the same order. `tracking_no` and `document` repeat the first.
          items: {$ref: "#/components/schemas/LabelPiece"}
        status: {enum: [active, voided], default: active, description: A lookup must mark voided labels.}
        ship_to:
          $ref: "#/components/schemas/Address"
          description: |
            Whatever the carrier states about the recipient, even if that is only a city. Do not copy it from the order. Give it in a
            lookup, and in the response to a purchase if the carrier may replay one. Waybill allows for corrections of the address,
            and neither delivers nor voids a label that is for another recipient.
    LabelPiece:
      type: object
      required: [tracking_no]
      properties:
        tracking_no: {$ref: "#/components/schemas/TrackingNo"}
        document: {$ref: "#/components/schemas/Document"}
    Document:
      type: object
      required: [format, base64]
      properties:
        format: {$ref: "#/components/schemas/Format"}
        base64: {type: string, contentEncoding: base64}
    ManifestRequest:
      type: object
      required: [tracking_nos]
      properties:
        ship_date: {type: string, format: date}
        tracking_nos: {type: array, minItems: 1, maxItems: 5000, items: {$ref: "#/components/schemas/TrackingNo"}}
    Manifests:
      type: object
      required: [manifests]
      properties:
        manifests:
          type: array
          items:
            type: object
            required: [id, tracking_nos]
            properties:
              id: {type: string}
              tracking_nos: {type: array, items: {$ref: "#/components/schemas/TrackingNo"}}
              document: {$ref: "#/components/schemas/Document"}
    TrackedParcel:
      type: object
      required: [tracking_no, status]
      properties:
        tracking_no: {$ref: "#/components/schemas/TrackingNo"}
        status:
          enum: [created, scanned, not_found]
          description: |
            Use `created` only if the carrier knows the label and shows no physical scan, because Waybill may then void
            the label as unused. If you are not sure, use `not_found`.
        scanned_at: {type: string, format: date-time, description: The first physical scan.}
        expected_on: {type: string, format: date}
        events:
          type: array
          description: Oldest first. Leave out the names of signers and street addresses.
          items:
            type: object
            required: [type, at]
            properties:
              type: {enum: [label_created, acceptance_pending, in_transit, out_for_delivery, delivery_failed, delivered, exception, returned]}
              at: {type: string, format: date-time}
              description: {type: string}
              city: {type: string}
              state: {type: string}
              country: {type: string}
    Error:
      type: object
      required: [code]
      properties:
        outcome:
          enum: [rejected, not_bought]
          description: |
            Your statement that this purchase request sold nothing. `rejected` means that the carrier will never accept
            the order. `not_bought` means that a later attempt may succeed. Omit it after a timeout, a broken connection
            or any response from the carrier that you do not recognise.
        code: {type: string, description: A short name for the cause. It must not contain personal data.}
        message: {type: string, description: Shown to the caller. Waybill removes the order's names and addresses from it.}
        refused: {type: array, items: {$ref: "#/components/schemas/TrackingNo"}, description: The parcels that caused a manifest to be refused.}
    ID: {type: string, pattern: "^[A-Za-z0-9_-]{1,64}$"}
    Reference: {type: string, pattern: "^[A-Z0-9]{1,35}$"}
    TrackingNo: {type: string, pattern: "^[!-~]{1,64}$"}
    Service: {type: string, pattern: "^[a-z0-9_]{1,64}$"}
    Format: {enum: [pdf, png, zpl]}
    Currency: {type: string, pattern: "^[A-Z]{3}$", description: ISO 4217.}
    Country: {type: string, pattern: "^[A-Z]{2}$", description: ISO 3166-1 alpha-2.}
