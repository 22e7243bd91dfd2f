package order

import (
	"waybill/outbox/query"
	"waybill/outbox/strictjson"
)

// priority returns the order's stated priority. The default is high if its caller waits for the result.
func (r *labelRequest) priority(found *strictjson.Errors, awaited bool) query.Priority {
	switch stated := query.Priority(r.Priority); stated {
	case query.PriorityHigh, query.PriorityNormal, query.PriorityLow:
		return stated
	case "":
		if awaited {
			return query.PriorityHigh
		}
	default:
		found.Add("/priority", strictjson.NotOneOf(string(stated), "high", "normal", "low"))
	}
	return query.PriorityNormal
}
