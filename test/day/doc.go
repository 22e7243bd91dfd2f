// Package day simulates a day in a warehouse with real processes, and checks Waybill's promises against
// the carriers' records. Run it with make day.
//
// Each activity_*_test.go file is one thing that happens during the day. Package record holds the
// evidence, package promise judges it, and package chart draws it. To extend the day, add such a file and list it in
// activities, or add a check to promises with a planted violation. The accounts offer no searches, which "make drills" covers.
//
// Read run/day/SEED/summary.txt for violations, and record.json for the evidence. SEED=7 repeats the orders and faults, but
// not the processes' timing. A run first waits if it could span midnight in UTC or Pacific time, which would reset the spend
// limit or the ship date.
package day
