package txn

// DeclareSchema tells the database that this program is recent enough for the current transaction's work. A
// program that declares less gets no lease (migration 0050), and cannot store the documents of a multi-piece
// label (migration 0042). The number is the latest schema that changed what a worker must understand.
const DeclareSchema = `SET LOCAL waybill.worker_schema = 42`
