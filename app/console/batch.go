package console

import (
	"bytes"
	"fmt"
	"net/http"
	"net/url"
	"strings"

	"go.uber.org/zap"

	"waybill/order/settlement"
	"waybill/order/settlement/history"
	"waybill/outbox/settle"
)

var errHistoryTooLarge = fail(http.StatusRequestEntityTooLarge, "%s.", capitalize(history.ErrTooLarge.Error()))

// items reads the orders that a form selects or approves. One field may hold several, separated by spaces.
func (r *request) items() ([]settlement.Item, error) {
	texts := strings.Fields(strings.Join(r.Form["item"], " "))
	if len(texts) == 0 {
		return nil, invalid("Select or confirm at least one order.")
	}
	return settlement.ParseItems(texts)
}

func (c *Console) previewSelection(r *request, items []settlement.Item) error {
	plan, err := c.Settler.PlanSelection(r.Context(), items, settle.Verdict(r.field("verdict")))
	if err != nil {
		return err
	}
	return c.render(r, "batch", "Confirm settlements", data{"Plan": plan, "File": "", "Action": root + "/doubt/settle", "Next": root + "/doubt"})
}

func (c *Console) settleSelection(r *request, items []settlement.Item) (string, error) {
	plan, err := c.Settler.PlanSelection(r.Context(), items, settle.Verdict(r.field("verdict")))
	if err != nil {
		return "", err
	}
	return c.applyPlan(r, plan, items)
}

func (c *Console) showHistoryForm(r *request) error {
	return c.render(r, "history", "Settle from a shipping history", data{
		"Accounts": c.accountOptions(r.field("carrier"))[1:], "Limit": history.MaxBytes, "MiB": history.MaxBytes >> 20,
		"MaxRows": history.MaxRows, "MaxOrders": settlement.MaxOrders,
	})
}

func (c *Console) receiveHistory(r *request) error {
	id, err := c.saveUpload(r, history.MaxBytes, errHistoryTooLarge)
	if err != nil {
		return err
	}
	return r.redirect(root + "/doubt/history/" + id.String() + "?" + url.Values{"carrier": {r.field("carrier")}}.Encode())
}

// planHistory combines the upload with the options in the URL, which the preview and the settlement share.
func (c *Console) planHistory(r *request) (plan *settlement.Plan, name string, err error) {
	var content bytes.Buffer
	name, err = c.readUpload(r, &content)
	if err != nil {
		return nil, "", err
	}
	plan, err = c.Settler.PlanHistory(r.Context(), settlement.History{
		Account: r.field("carrier"), Content: content.Bytes(), Absent: settle.Verdict(r.field("absent")),
	})
	return plan, name, err
}

// previewHistory shows the upload form again if the file cannot be used.
func (c *Console) previewHistory(r *request) error {
	plan, name, err := c.planHistory(r)
	if err != nil {
		if !r.report(err) {
			return err
		}
		return c.showHistoryForm(r)
	}
	// After the settlement, the preview shows what remains. It does not carry over the verdict for absent orders.
	return c.render(r, "batch", "Confirm settlements", data{
		"Plan": plan, "File": name, "Account": c.Carriers.Name(r.field("carrier")),
		"Action": r.URL.RequestURI(), "Next": withParam(r.URL, "absent", ""),
	})
}

func (c *Console) settleHistory(r *request) (string, error) {
	items, err := r.items()
	if err != nil {
		return "", err
	}
	plan, _, err := c.planHistory(r)
	if err != nil {
		return "", err
	}
	return c.applyPlan(r, plan, items)
}

// applyPlan returns a notice that names every order that was not settled.
func (c *Console) applyPlan(r *request, plan *settlement.Plan, items []settlement.Item) (string, error) {
	why, err := r.reason()
	if err == nil && plan.File != nil {
		err = settlement.CheckWhy(why)
	}
	if err != nil {
		return "", err
	}
	report := c.Settler.Apply(r.Context(), plan, items, r.user.Actor, why)
	if report.Err != nil {
		c.Logger.Error("settling orders failed", zap.Error(report.Err))
	}
	notice := []string{"Settled " + count(len(report.Settled), "order") + "."}
	if n := len(report.Finished); n > 0 {
		notice = append(notice, "Already settled, and not changed: "+count(n, "order")+".")
	}
	for _, e := range report.Failed {
		notice = append(notice, fmt.Sprintf("Skipped order %s: %s", e.Order, e.Note))
	}
	return strings.Join(notice, " "), nil
}
