package txn

// DeclareSchema tells the triggers that keep earlier releases from newer work (migrations 0035 and 0042) the
// latest schema that has changed what a program must understand.
const DeclareSchema = `SET LOCAL waybill.worker_schema = 42`
