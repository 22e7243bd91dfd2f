package easypost

import (
	"context"
	"encoding/json/v2"
	"net/http"
	"slices"
	"time"

	"waybill/carrier"
	"waybill/carrier/internal/carrierhttp"
)

// separateAccounts checks whether a rejected request has mixed carrier accounts, and if so sets the result's Groups.
// It returns any other result unchanged.
//
// A scan form takes the shipments of one carrier account, and only EasyPost knows which account sold a label. The
// shipments are read only after a rejection, because most users have one account per carrier and should not wait for
// these requests. Every rejection is checked, because EasyPost documents no error for mixed accounts.
func (a *Adapter) separateAccounts(ctx context.Context, parcels []carrier.ParcelRef, result carrier.ManifestResult) carrier.ManifestResult {
	if result.Outcome != carrier.ManifestRejected || !slices.ContainsFunc(parcels, func(p carrier.ParcelRef) bool { return p.LabelID != parcels[0].LabelID }) {
		return result
	}
	accounts, failed := a.carrierAccounts(ctx, parcels)
	groups, known := groupByAccount(parcels, accounts)
	switch {
	case known > 1:
		result.Groups, result.Refused = groups, nil
	case failed == nil, len(result.Refused) > 0: // The rejection has another cause.
	case known == 1 && failed.Code == carrierhttp.CodeNoAnswer:
		// The time has probably run out, and would do so again. Each part needs fewer requests than the whole.
		result.Groups = groups
	default:
		return *failed
	}
	return result
}

// groupByAccount returns the tracking numbers of each carrier account, and the number of those accounts. The parcels
// whose account is unknown form one more group.
func groupByAccount(parcels []carrier.ParcelRef, accounts map[string]string) (groups [][]string, known int) {
	index := map[string]int{}
	for _, p := range parcels {
		account := accounts[p.LabelID]
		if _, seen := index[account]; !seen {
			index[account], groups = len(groups), append(groups, nil)
		}
		groups[index[account]] = append(groups[index[account]], p.TrackingNo)
	}
	delete(index, "")
	return groups, len(index)
}

// ratedShipment is the part of a shipment that names its carrier account.
type ratedShipment struct {
	ID   string `json:"id"`
	Rate struct {
		Account string `json:"carrier_account_id"`
	} `json:"selected_rate"`
}

// carrierAccounts returns the carrier account of each label that EasyPost shows, by label id. After a failure that
// may be temporary, it returns the accounts found so far, and a result that lets the request be sent again.
//
// EasyPost cannot list shipments by id. The newest unknown shipment is therefore read alone, and then used as the
// cursor for a page of the shipments before it, which usually has many more of the parcels.
func (a *Adapter) carrierAccounts(ctx context.Context, parcels []carrier.ParcelRef) (accounts map[string]string, failed *carrier.ManifestResult) {
	accounts = map[string]string{}
	labelOf := make(map[string]string, len(parcels))
	for _, p := range parcels {
		labelOf[shipmentID(p)] = p.LabelID
	}
	note := func(content []byte) {
		// Some carriers rate only the first piece of an order.
		var s ratedShipment
		if json.Unmarshal(content, &s) == nil && labelOf[s.ID] != "" && s.Rate.Account != "" {
			accounts[labelOf[s.ID]] = s.Rate.Account
		}
	}
	unknown := func(p carrier.ParcelRef) bool { return accounts[p.LabelID] == "" }
	listable := true
	for i, p := range slices.Backward(parcels) {
		if !unknown(p) || !shipmentPattern.MatchString(shipmentID(p)) {
			continue
		}
		answer, err := a.client.Get(ctx, nil, "shipments", shipmentID(p))
		switch {
		case err != nil:
			return accounts, notCreated(carrierhttp.ManifestLookupFailed(err))
		case answer.Status == http.StatusTooManyRequests, answer.Status >= http.StatusInternalServerError:
			return accounts, notCreated(answer.ManifestUnknown(carrierhttp.SharedQuota, readComplaint(answer).Code, "the shipments' carrier accounts could not be read"))
		case answer.Status == http.StatusNotFound:
			continue
		case answer.Status != http.StatusOK:
			return accounts, nil
		}
		if note(answer.Body); listable && slices.ContainsFunc(parcels[:i], unknown) {
			earlier, err := a.list(ctx, time.Time{}, shipmentID(p))
			listable = err == nil
			for _, s := range earlier.shipments {
				note(s)
			}
		}
	}
	return accounts, nil
}

func notCreated(r carrier.ManifestResult) *carrier.ManifestResult {
	r.Outcome = carrier.ManifestNotCreated
	return &r
}
