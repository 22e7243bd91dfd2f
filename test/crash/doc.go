// Package crash injects a fault at each step of an order's life, for each carrier class and scenario. It has only tests.
//
// A fault point, such as fault.Point(ctx, "accept", "keys_taken"), marks each boundary between steps. Without the build tag
// faultinject, it compiles to nothing. "make test-crash" runs the quick tests, and "make crash" does all of this:
//
//  1. It injects one fault at each point: a crash, an error, a lost result, a lost COMMIT, a pause beyond the lease or a competing process.
//  2. It tries pairs of crashes and pairs of pauses.
//  3. Real programs kill themselves at each point of a one-step purchase, as with WAYBILL_FAULT=claim.before_commit=kill.
//
// The suite fails unless it has crashed at every point in the source. To run a part of it, name a test and a pattern for its cells:
//
//	go test -tags faultinject ./test/crash -v -timeout 1h -run TestEveryPoint -args -full -cell=keyed/Connector
package crash
