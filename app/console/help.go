package console

// helpTopics maps a section of the console to the part of the help page that explains it.
var helpTopics = map[string]string{
	"": "shipping", "orders": "shipping", "waves": "shipping", "doubt": "doubt", "manifests": "handover", "unused": "handover",
	"findings": "finance", "disputes": "finance", "credits": "finance", "invoices": "finance", "files": "finance", "months": "finance", "runs": "finance",
	"keys": "access", "webhooks": "access", "audit": "access",
}

func (c *Console) showHelp(r *request) error { return c.render(r, "help", "Help", data{}) }
