package order

import (
	"waybill/internal/contract/strictjson"
	"waybill/outbox"
)

// priority returns the order's stated priority. The default is high if its caller waits for the result.
func (r *labelRequest) priority(found *strictjson.Errors, awaited bool) outbox.Priority {
	switch stated := outbox.Priority(r.Priority); stated {
	case outbox.PriorityHigh, outbox.PriorityNormal, outbox.PriorityLow:
		return stated
	case "":
		if awaited {
			return outbox.PriorityHigh
		}
	default:
		found.Add("/priority", strictjson.NotOneOf(string(stated), "high", "normal", "low"))
	}
	return outbox.PriorityNormal
}
