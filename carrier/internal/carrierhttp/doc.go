// Package carrierhttp has what the adapters of HTTP carriers share: a purchase that is sent at most once, responses of
// bounded size, and messages without personal data. It knows no carrier.
//
// An adapter keeps these rules:
//
//   - Send purchases through [Client.SendOnce]. Never retry one, because only the worker knows whether that is safe.
//   - Classify responses with a table, as in carrier/fedex/classify.go, and note how certain each row is. Any other response is unknown.
//   - Describe a void's response in a [VoidReport], and let [Answer.ConcludeVoid] classify it.
//   - Report a label with another reference, service or currency, or with too few pieces, as unknown.
//   - Report missing funds, refused credentials and throttling as an AccountFault, so that orders and voids wait.
//   - Decode every field that a label can do without as an [Optional]. An unreadable price is unknown, never 0.
//   - Take a multi-piece price from the shipment, never from its pieces, and set Limits.MaxPieces.
//   - Read a refusal with [Answer.Reason], which removes personal data.
//   - Use package units for measures, and package geo for states and postal codes.
//   - Read the vendor's description of every field that you send, because many rules are stated only there.
//
// For tracking, follow carrier/usps/track.go. Classify cautiously, because Waybill can void a label automatically if its history shows
// only EventLabelCreated. A manifest's scan is EventAcceptancePending, an unknown code has no kind, and an unknown number has an empty
// history. A status such as "not yet in the system" is a Summary, never an event. Do not read fields with a signature, a photo or a
// street address, because redaction works by patterns and can miss one.
package carrierhttp
