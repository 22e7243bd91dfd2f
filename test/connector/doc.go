// Package connector tests the example in examples/connector as a real process, in front of the simulator. It also runs
// the guide in docs/integrators/connectors.md.
package connector
