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
	return c.render(r, "audit", "Audit log", data{"Page": page})
}
