package console

import (
	"cmp"
	"fmt"
	"maps"
	"net/http"
	"regexp"
	"strings"
	"uuid"

	"waybill/order/printing"
	"waybill/order/records"
)

// refusalTitles gives the titles of error pages by status.
var refusalTitles = map[int]string{
	http.StatusBadRequest:            "Check what you entered",
	http.StatusUnauthorized:          "Sign in to continue",
	http.StatusForbidden:             "You do not have access",
	http.StatusNotFound:              "Nothing was found here",
	http.StatusRequestTimeout:        "The request took too long",
	http.StatusConflict:              "This cannot be done now",
	http.StatusGone:                  "This is no longer available",
	http.StatusRequestEntityTooLarge: "The request is too large",
	http.StatusTooManyRequests:       "Waybill is busy",
}

// renderRefusal shows the request's error, with the current status of the orders that it concerns and a way to continue.
func (c *Console) renderRefusal(r *request) error {
	var parcels map[uuid.UUID]records.Parcel
	if r.role.has(signedIn) && r.status < http.StatusInternalServerError {
		parcels = c.mentioned(r, strings.Join(append([]string{r.URL.Path, r.alert}, r.Form["item"]...), " "))
		r.alert = c.nameOrders(r, r.alert)
	}
	// Reloading a page shows what has changed, whereas going back keeps the user's input.
	var reload string
	if r.status != http.StatusBadRequest && isPage(r.field("next")) {
		reload = r.field("next")
	}
	return c.render(r, "error", cmp.Or(refusalTitles[r.status], "Something went wrong"), data{"Parcels": parcels, "Reload": reload})
}

var anyID = regexp.MustCompile(`[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}`)

// mentioned returns the parcels whose intent ids or label ids occur in a text, by those ids. It ignores errors, because
// a message is still worth showing without them.
func (c *Console) mentioned(r *request, text string) map[uuid.UUID]records.Parcel {
	var ids []uuid.UUID
	for _, id := range anyID.FindAllString(text, printing.MaxLabels) {
		ids = append(ids, uuid.MustParse(id))
	}
	if len(ids) == 0 {
		return nil
	}
	ofLabels, _ := c.Lookups.OfLabels(r.Context(), ids)
	ofIntents, _ := c.Lookups.Load(r.Context(), ids, false)
	parcels := maps.Collect(maps.All(ofLabels))
	for _, p := range ofIntents {
		parcels[p.ID] = p
	}
	return parcels
}

// nameOrders replaces the ids of intents and labels in a message by their order numbers.
func (c *Console) nameOrders(r *request, message string) string {
	for id, p := range c.mentioned(r, message) {
		message = strings.ReplaceAll(message, id.String(), fmt.Sprintf("order %s, parcel %d", p.Order, p.ParcelNo))
	}
	return message
}
