// Package day simulates a day in a warehouse with real processes, and checks Waybill's promises against
// the carriers' records. Run it with make day.
//
// Each activity_*_test.go file is one thing that happens during the day. Package record holds the
// evidence, package promise judges it, and package chart draws it.
package day
