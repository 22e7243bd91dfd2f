package webhook

import (
	"encoding/json/v2"
	"fmt"
	"net/url"
	"strconv"
	"time"

	"waybill/internal/kafka"
	"waybill/internal/tracing"
)

// cloudEvent encodes an event in the binary content mode of the CloudEvents Kafka binding.
func cloudEvent(d delivery, callerID, traceParent string) (kafka.Record, error) {
	value, err := json.Marshal(d.event)
	if err != nil {
		return kafka.Record{}, fmt.Errorf("encoding event %s: %w", d.eventID, err)
	}
	key := recordKey(d)
	headers := []kafka.Header{
		{Name: "ce_specversion", Value: "1.0"},
		{Name: "ce_id", Value: d.eventID.String()},
		{Name: "ce_source", Value: "/waybill/" + url.PathEscape(callerID)},
		{Name: "ce_type", Value: d.event.Type},
		{Name: "ce_subject", Value: key},
		{Name: "ce_time", Value: d.event.Timestamp.Format(time.RFC3339Nano)},
		{Name: "content-type", Value: "application/json"},
	}
	if traceParent != "" {
		headers = append(headers, kafka.Header{Name: tracing.Header, Value: traceParent})
	}
	return kafka.Record{Key: key, Value: value, Headers: headers}, nil
}

// recordKey is ORDER/PARCEL or SHOP/ORDER/PARCEL. It selects the partition, so it must never change.
func recordKey(d delivery) string {
	about := d.event.Data
	if about.ParcelNo == nil {
		return testType
	}
	order := url.PathEscape(about.OrderText)
	if about.OrderID != nil {
		order = strconv.FormatInt(*about.OrderID, 10)
	}
	key := order + "/" + strconv.Itoa(int(*about.ParcelNo))
	if about.Shop == "" {
		return key
	}
	return url.PathEscape(about.Shop) + "/" + key
}
