package console

import (
	"cmp"
	"slices"

	"waybill/app/firstorder"
	"waybill/order/fleet"
	"waybill/outbox/accountstate"
)

// checklistStep is a step towards an installation's first label. The other fields say how to complete it.
type checklistStep struct {
	Title string
	Done  bool

	Advice, Command, Link, LinkText string
}

// checklist returns the steps towards the first label, or nil once a label has been bought.
func (c *Console) checklist(r *request, accounts []account, running fleet.Snapshot) ([]checklistStep, error) {
	progress, err := c.Records.Progress(r.Context())
	if err != nil || progress.Bought {
		return nil, err
	}
	ready := slices.IndexFunc(accounts, func(a account) bool { return a.State == accountstate.Active && !a.Removed })
	key := checklistStep{
		Title: "Create an API key that can order", Done: progress.CanOrder,
		Advice:  "Your application needs a key with the scopes labels:write and labels:read.",
		Command: "waybill keys create --caller shop --scopes labels:write,labels:read",
	}
	if r.role.has(admin) {
		key.Link, key.LinkText = root+"/keys/new?scope=labels:write&scope=labels:read", "Create a key"
	}
	label := checklistStep{Title: "Get the first label", Advice: "A worker buys the label as soon as the order is accepted."}
	if progress.Ordered {
		label.Advice = "No order has a label yet. Open an order to see what it is waiting for, or why it was refused."
		label.Link, label.LinkText = root+"/orders", "View orders"
	}
	return []checklistStep{
		{
			Title: "Configure an account", Done: ready >= 0,
			Advice:  "No account can buy labels. Resume a paused account, or correct carriers.yaml and restart Waybill. This command finds most mistakes:",
			Command: "waybill doctor", Link: "#accounts", LinkText: "View accounts",
		},
		{
			Title:   "Start a worker",
			Done:    running.Has(fleet.Worker),
			Advice:  "The API only accepts orders. A worker buys their labels.",
			Command: "waybill worker",
		},
		key,
		{
			Title: "Send the first order", Done: progress.Ordered,
			Advice:  "Put your key in WAYBILL_API_KEY, and check the address. Unless the account is a sandbox or the simulator, the carrier charges for this label.",
			Command: firstorder.Command(c.Carriers, c.apiOrigin(r), "$WAYBILL_API_KEY", nil), Link: "/docs", LinkText: "Try it in the API reference",
		},
		label,
	}, nil
}

// apiOrigin is the address at which the browser reached this API. The console needs HTTPS except on localhost.
func (c *Console) apiOrigin(r *request) string {
	if plain := "http://" + r.Host; c.URL == "" && r.TLS == nil && isLocalHTTP(plain) {
		return plain
	}
	return cmp.Or(c.origin(), "https://"+r.Host)
}
