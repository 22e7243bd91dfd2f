package console

func (c *Console) listDecisions(r *request) error {
	page, err := c.Records.Decisions(r.Context(), r.field("actor"), r.field("cursor"))
	if err != nil {
		return err
	}
	for i, d := range page.Items {
		// A reason about an order may name its recipient.
		if !r.role.has(operator) && d.Reason != "" && (d.Topic() == "intent" || d.Topic() == "order") {
			page.Items[i].Reason = "Visible to operators"
		}
	}
	endpoints, err := c.Webhooks.ListWithoutDue(r.Context())
	if err != nil {
		return err
	}
	names := make(map[string]string, len(endpoints))
	for _, e := range endpoints {
		names[e.ID.String()] = endpointName(e)
	}
	return c.render(r, "audit", "Audit log", data{"Page": page, "EndpointNames": names})
}
