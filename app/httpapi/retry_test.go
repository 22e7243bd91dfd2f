package httpapi

import (
	"net/http"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	"github.com/tidwall/gjson"

	"waybill/order"
	"waybill/outbox/accept"
	"waybill/outbox/problem"
)

// temporaryCodes are the errors that the same request can outlast. It is written out, so that it does not follow the server's table.
var temporaryCodes = []string{
	"request_timeout", "request_in_progress", "purchase_in_doubt", "document_pending", "order_unresolved",
	"rate_limited", "internal", "overloaded", "unavailable",
}

// unfinished reports, from the status and the body alone, whether a response is not final.
func unfinished(operation string, status int, body gjson.Result) bool {
	some := func(path string, is func(gjson.Result) bool) bool {
		return slices.ContainsFunc(body.Get(path).Array(), is)
	}
	switch code, state := body.Get("code").Str, body.Get("state").Str; {
	case code == "labels_not_printable":
		return !some("unprintable.#.reason", func(reason gjson.Result) bool { return reason.Str != "pending" })
	case code == "manifest_blocked":
		return strings.Contains(body.Get("detail").Str, "already being closed")
	case status >= http.StatusBadRequest:
		return slices.Contains(temporaryCodes, code)
	case operation == "POST /v1/labels/batch":
		return some("results", func(r gjson.Result) bool { return unfinished("", int(r.Get("status").Int()), r.Get("problem")) })
	case operation == "POST /v1/voids":
		return some("results.#.result", func(result gjson.Result) bool { return result.Str == "requested" })
	case strings.HasPrefix(operation, "GET /v1/intents"):
		return state == "pending" || state == "in_doubt"
	case strings.Contains(operation, "/v1/manifests"):
		return state == "pending" || some("forms.#.document_state", func(document gjson.Result) bool { return document.Str == "pending" })
	}
	return status == http.StatusAccepted || body.Get("amounts_updated").Type == gjson.False
}

// requireRetryRule checks that a response has Retry-After if, and only if, it is not final. [requireContract] calls it for every
// response, and the suite fails unless it has seen each code of each operation.
func requireRetryRule(t *testing.T, operation string, got answer, about string) {
	t.Helper()
	require.Equal(t, unfinished(operation, got.status, gjson.Parse(got.body)), got.header.Get("Retry-After") != "", "Retry-After: %s", about)
}

func TestABatchIsRepeatedIfAVersionHasFinishedSinceItsConflict(t *testing.T) {
	t.Parallel()
	conflict, invalid := &order.Item{Err: problem.Refuse(problem.LabelVersionConflict, "")}, &order.Item{Err: problem.Refuse(problem.InvalidRequest, "")}
	boughtMeanwhile := &order.Item{Result: order.Result{Answer: accept.Answer{Kind: accept.Accepted}}}
	replayed := &order.Item{Result: order.Result{Answer: accept.Answer{Kind: accept.Final}}}
	results := make([]batchResult, 2)
	require.Positive(t, batchRetryAfter([]*order.Item{boughtMeanwhile, conflict}, results))
	require.Zero(t, batchRetryAfter([]*order.Item{replayed, conflict}, results))
	require.Zero(t, batchRetryAfter([]*order.Item{boughtMeanwhile, invalid}, results))
}

func TestEveryCodeOfTheContractSaysWhetherToRepeat(t *testing.T) {
	t.Parallel()
	c, seen := theContract(), map[problem.Code]bool{}
	responses := map[string]place{"shared": c.at(c.root, "components", "responses")}
	for name, operation := range c.operations() {
		responses[name] = c.at(operation, "responses")
	}
	for name, byStatus := range responses {
		for status, response := range c.all(byStatus) {
			described := c.at(response, "headers", "Retry-After").object != nil
			require.True(t, described || status != "202", name)
			for _, code := range c.codes(response) {
				seen[problem.Code(code)] = true
				temporary := slices.Contains(temporaryCodes, code)
				require.Equal(t, temporary, problem.Refuse(problem.Code(code), "").RetryAfter > 0, code)
				require.True(t, described || !temporary, "%s %s does not describe Retry-After", name, code)
			}
		}
	}
	require.Len(t, seen, len(problem.Codes()))
}
