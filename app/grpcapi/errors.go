package grpcapi

import (
	"cmp"
	"maps"
	"net/http"
	"regexp"
	"strconv"
	"strings"

	"connectrpc.com/connect/v2"
	"connectrpc.com/connect/v2/connectproto"
	"google.golang.org/genproto/googleapis/rpc/errdetails"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/anypb"
	"google.golang.org/protobuf/types/known/durationpb"

	"waybill/app/apicore"
	"waybill/app/grpcapi/waybillv1"
	"waybill/carrier"
	"waybill/outbox/problem"
)

// errorDomain is the domain of every ErrorInfo.
const errorDomain = "waybill"

// statusCode returns the gRPC code of a problem. The published retry policy repeats Unavailable, ResourceExhausted
// and Internal, so a problem that a repeat cannot end must not have one of them.
func statusCode(d problem.Document) connect.Code {
	if code, ok := codeByProblem[d.Code]; ok {
		return code
	}
	if code, ok := codeByStatus[d.Status]; ok {
		return code
	}
	return connect.CodeFailedPrecondition
}

var codeByProblem = map[problem.Code]connect.Code{
	problem.ParcelAlreadyLabelled: connect.CodeAlreadyExists,
	problem.DocumentPending:       connect.CodeUnavailable,
	problem.DocumentMissing:       connect.CodeDataLoss,
}

var codeByStatus = map[int]connect.Code{
	http.StatusBadRequest:            connect.CodeInvalidArgument,
	http.StatusUnauthorized:          connect.CodeUnauthenticated,
	http.StatusForbidden:             connect.CodePermissionDenied,
	http.StatusNotFound:              connect.CodeNotFound,
	http.StatusRequestTimeout:        connect.CodeUnavailable,
	http.StatusGone:                  connect.CodeNotFound,
	http.StatusRequestEntityTooLarge: connect.CodeInvalidArgument,
	http.StatusTooManyRequests:       connect.CodeResourceExhausted,
	http.StatusInternalServerError:   connect.CodeInternal,
	http.StatusBadGateway:            connect.CodeAborted, // The order has ended. Only its next version can succeed.
	http.StatusServiceUnavailable:    connect.CodeUnavailable,
}

// connectError returns the error of a whole call, and adds its metadata to the response's header.
func connectError(refused *problem.Error, requestID string, header http.Header) *connect.Error {
	text, details := describe(refused, requestID)
	err := connect.NewError(statusCode(refused.Document), text)
	for _, m := range details {
		if detail, failure := connectproto.NewErrorDetail(m); failure == nil {
			err = err.WithDetail(detail)
		}
		// gRPC's own retries read this field, not RetryInfo. An error's headers are also its trailers: see [response].
		if retry, ok := m.(*errdetails.RetryInfo); ok {
			header.Set("Grpc-Retry-Pushback-Ms", strconv.FormatInt(retry.GetRetryDelay().AsDuration().Milliseconds(), 10))
		}
	}
	return err
}

// batchError returns the error of one order in a batch.
func batchError(refused *problem.Error, requestID string) *waybillv1.Status {
	text, details := describe(refused, requestID)
	status := &waybillv1.Status{Code: int32(statusCode(refused.Document)), Message: text} //nolint:gosec // G115: at most 16.
	for _, m := range details {
		if detail, err := anypb.New(m); err == nil {
			status.Details = append(status.Details, detail)
		}
	}
	return status
}

// describe returns a problem's message and details.
func describe(refused *problem.Error, requestID string) (text string, details []proto.Message) {
	d := refused.Document
	metadata := map[string]string{
		"instance": requestID, "intent_id": d.IntentID, "reason": d.Reason, "carrier_code": d.CarrierCode, "carrier_message": d.CarrierMessage,
	}
	maps.DeleteFunc(metadata, func(_, value string) bool { return value == "" })
	details = append(details, &errdetails.ErrorInfo{Reason: strings.ToUpper(string(d.Code)), Domain: errorDomain, Metadata: metadata})
	text = cmp.Or(d.Detail, d.Title)
	if violations := fieldViolations(d.Errors); len(violations) > 0 {
		// Many clients show only the message.
		text = "Invalid request: " + violations[0].GetField() + " " + violations[0].GetDescription()
		details = append(details, &errdetails.BadRequest{FieldViolations: violations})
	}
	if refused.RetryAfter > 0 {
		details = append(details, &errdetails.RetryInfo{RetryDelay: durationpb.New(apicore.SpreadRetry(refused.RetryAfter))})
	}
	return text, details
}

// maxViolationBytes keeps an error within the 8 KiB of metadata that gRPC clients accept by default.
const maxViolationBytes = 3 << 10

func fieldViolations(found []carrier.FieldError) (violations []*errdetails.BadRequest_FieldViolation) {
	size := 0
	for _, f := range found {
		v := &errdetails.BadRequest_FieldViolation{Field: fieldPath(f.Pointer), Description: f.Detail}
		if size += proto.Size(v); size > maxViolationBytes && len(violations) > 0 {
			break
		}
		violations = append(violations, v)
	}
	return violations
}

var listIndex = regexp.MustCompile(`/(\d+)\b`)

// fieldPath turns the JSON pointer /order/pieces/1/weight_g into order.pieces[1].weight_g.
func fieldPath(pointer string) string {
	return strings.TrimPrefix(strings.ReplaceAll(listIndex.ReplaceAllString(pointer, "[$1]"), "/", "."), ".")
}
