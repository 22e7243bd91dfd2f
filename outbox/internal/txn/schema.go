package txn

// DeclareSchema tells the database how recent this program is, for the current transaction. A program that declares too
// low a number gets no lease from the trigger idempotency_keys_gate.
// Each release must declare a higher number than the one before, so that a later migration can tell them apart.
const DeclareSchema = `SET LOCAL waybill.worker_schema = 104`
