// Package connector tests the example in examples/connector as a real process, in front of the simulator. It also runs
// the walkthrough in examples/connector/README.md.
package connector
