// Package e2e starts the real programs, kills, freezes and restarts them under load, and then compares Waybill's records
// with the simulated carrier's ledger. It has only tests.
//
// "make chaos" also damages connections, empties the job table and steps the database's clock. Porcupine then checks that the
// clients' history is linearisable. While faults continue, the test resumes an account that is down, so that purchases keep
// meeting them. Clients wait while more than 1,000 orders are pending. After the faults, the account must recover by itself.
// A snapshot is held for 80% of the run, as during a backup. Results are in run/chaos.
//
// SEED=7 repeats a fault plan, and WORLD=1 uses the real adapters. LOAD=10 has ten times the clients and a tenth of the
// faults, so that faults meet full batches. Use it for long runs, because by default Postgres restarts so often that workers
// make few purchases. A run needs idle cores, and at that load about ten minutes until every kind of fault has happened.
package e2e
