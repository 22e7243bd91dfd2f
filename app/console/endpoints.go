package console

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"time"

	"waybill/app/caller"
	"waybill/outbox/events"
	"waybill/storage/audit"
	"waybill/webhook"
)

const (
	endpointRepeated = "This form was already submitted, so no second endpoint was created. A signing secret is shown only once. " +
		"If you did not copy it, disable the endpoint and create it again."

	// testWait leaves a worker time to take the test event, and the endpoint time to respond.
	testWait = webhook.Timeout + 5*time.Second
)

func (c *Console) showEndpointForm(r *request) error {
	callers, err := c.Records.Callers(r.Context())
	if err != nil {
		return err
	}
	var types []option
	for _, t := range events.Types {
		types = append(types, option{Value: string(t), Selected: slices.Contains(r.Form["event"], string(t))})
	}
	return c.render(r, "newendpoint", "Create a webhook endpoint", data{"Callers": callers, "Types": types})
}

func (c *Console) createEndpoint(r *request) (secret, error) {
	name, address := r.field("caller"), r.field("url")
	if name == "" {
		return secret{}, invalid("Choose a caller.")
	}
	if caller.CheckName(name) != nil {
		return secret{}, webhook.ErrUnknownCaller
	}
	var types []events.Type
	for _, t := range slices.Compact(slices.Sorted(slices.Values(r.Form["event"]))) {
		types = append(types, events.Type(t))
	}
	for _, err := range []error{webhook.CheckURL(address), webhook.CheckTypes(types)} {
		if err != nil {
			return secret{}, invalid("%s.", capitalize(err.Error()))
		}
	}
	created := secret{Title: "Webhook endpoint created", Name: "Signing secret"}
	switch err := c.Webhooks.CheckNetwork(r.Context(), address); {
	case errors.Is(err, webhook.ErrForbiddenNetwork):
		return secret{}, invalid("The endpoint was not created: %v.", err)
	case errors.Is(err, webhook.ErrUnconfirmedNetwork):
		created.Warning = fmt.Sprintf("Deliveries may fail: %v.", err)
	case err != nil:
		return secret{}, err
	}
	id, value, err := c.Webhooks.Create(r.Context(), name, address, types)
	created.Value, created.Next = value, root+"/webhooks?endpoint="+id.String()
	created.Use = "Waybill sends the events of " + name + " to " + endpointName(webhook.Endpoint{ID: id, URL: address}) +
		", and signs them with this secret. Give it to the receiver, which must verify the signatures."
	return created, err
}

func (c *Console) disableEndpoint(r *request) (string, error) {
	why, err := r.reason()
	if err != nil {
		return "", err
	}
	return "The endpoint is disabled.", c.Webhooks.Disable(audit.WithReason(r.Context(), why), r.pathID("id"))
}

func (c *Console) enableEndpoint(r *request) (string, error) {
	return "Enabled the endpoint.", c.Webhooks.Enable(r.Context(), r.pathID("id"))
}

// testEndpoint sends a test event through a worker, which also reveals a host name that leads to a forbidden network.
func (c *Console) testEndpoint(r *request) (string, error) {
	ctx, cancel := context.WithTimeout(r.Context(), testWait)
	defer cancel()
	try, err := c.Webhooks.Test(ctx, r.pathID("id"))
	switch {
	case err != nil && ctx.Err() != nil:
		return "", fail(http.StatusConflict, "The test event has no result after %.0f seconds. Check that a worker is running.", testWait.Seconds())
	case err != nil:
		return "", err
	case try.Delivered():
		return "The endpoint accepted the test event.", nil
	}
	return "", fail(http.StatusFailedDependency, "The test event was not delivered. %s", tryResult(try))
}

// tryResult says what became of one attempt to deliver an event.
func tryResult(try webhook.Try) string {
	if try.Forbidden() {
		return "The endpoint's address is not public. Add its network to the workers' WAYBILL_WEBHOOK_NETWORKS."
	}
	text := words(try.Outcome)
	if try.Status != 0 {
		text += fmt.Sprint(", HTTP ", try.Status)
	}
	if try.Reason != "" {
		text += ": " + try.Reason
	}
	return text + "."
}
