// Package conformance tests all carrier adapters alike: options, account faults and normalisation.
// With VENDOR_DATA set, it also checks them against the vendors' schemas and recorded responses.
package conformance
