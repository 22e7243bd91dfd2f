// Package outage tests what a carrier's outage, and a run of bad addresses, do to orders. It runs the outbox and every
// adapter with their default settings against the simulator and Postgres, on a simulated clock. The tests judge only
// by the orders' results and the simulator's ledger.
package outage
