package main

import (
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"waybill/client"
)

// timeout limits each step, because the client repeats a request until its context ends.
const timeout = time.Minute

// digestKey is the metadata key of a digest of the order's values. It shows a later run whether they have changed.
const digestKey = "shopcsv_digest"

// ship gives each order a result. It stops at an error that would also affect the next orders, such as a printer's.
func (s station) ship(ctx context.Context, orders []*order) error {
	var unsent []*order
	for _, o := range orders {
		send, err := s.plan(ctx, o)
		if err = o.refused(err); err != nil {
			return err
		}
		if send {
			unsent = append(unsent, o)
		}
	}
	for batch := range slices.Chunk(unsent, 100) {
		if err := s.checkAndBuy(ctx, batch); err != nil {
			return err
		}
	}
	waiting, cancel := context.WithTimeout(ctx, s.wait)
	defer cancel()
	poll := time.Tick(250 * time.Millisecond)
	for _, o := range orders {
		for o.result == "" {
			if err := s.finish(ctx, o, waiting.Err() == nil); err != nil {
				return err
			}
			if o.result == "" {
				<-poll
			}
		}
	}
	return nil
}

// refused lists the order if err is Waybill's refusal of it, and returns any other error.
func (o *order) refused(err error) error {
	if refusal, ok := errors.AsType[*client.Error](err); ok && errors.Is(err, client.ErrRefused) {
		detail := refusal.Detail
		if len(refusal.Errors) > 0 {
			detail = ""
		}
		for _, field := range refusal.Errors {
			detail += field.Pointer + " " + field.Detail + ". "
		}
		o.review("refused", strings.TrimSpace(detail))
		return nil
	}
	return err
}

// plan stops a cancelled order. For any other, it reports whether the request must be sent.
func (s station) plan(ctx context.Context, o *order) (send bool, _ error) {
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	switch {
	case o.result != "":
		return false, nil
	case o.cancelled:
		return false, s.stop(ctx, o)
	}
	values, err := json.Marshal(o.request)
	if err != nil {
		return false, err
	}
	o.request.Metadata = &client.Metadata{digestKey: fmt.Sprintf("%x", sha256.Sum256(values))}
	read, err := s.waybill.ShopOrder(ctx, o.request.ShopOrderID())
	again := slices.ContainsFunc(s.again, is(o.name))
	if err == nil && again && read.Stopped && !s.checkOnly {
		read, err = s.waybill.Resume(ctx, o.request.ShopOrderID(), read.Revision)
	}
	if err != nil || len(read.Parcels) != 1 {
		return err == nil && len(read.Parcels) == 0, err
	}
	// Order again only while the parcel has no label with these values, so that a repeated run cannot buy another one.
	parcel, intent := firstParcel(read)
	next, changed := parcel.NextReplacement, intent.Metadata.Get(digestKey) != "" && o.differsFrom(intent)
	o.request.LabelVersion, o.request.VoidPrevious = next.LabelVersion, next.VoidPrevious
	switch parcel.Reason {
	case "", "needs_confirmation":
		send = again && changed
	case "cancelled", "voided":
		send = again
	case "no_label":
		send = again || intent.Reason == "unavailable" || intent.Reason == "refused" && changed
	}
	return send && next.WaitsFor == "", nil
}

// firstParcel returns the first parcel of an order that has one, and the version that decides whether it may ship.
func firstParcel(read client.ShopOrder) (client.Parcel, client.Intent) {
	parcel := read.Parcels[0]
	return parcel, read.Intents[slices.IndexFunc(read.Intents, func(i client.Intent) bool { return i.IntentID == parcel.IntentID })]
}

func (o *order) differsFrom(sent client.Intent) bool {
	return sent.Metadata.Get(digestKey) != o.request.Metadata.Get(digestKey)
}

func (s station) stop(ctx context.Context, o *order) error {
	if s.checkOnly {
		o.done("cancelled", "The order would be stopped.")
		return nil
	}
	read, err := s.waybill.Stop(ctx, o.request.ShopOrderID(), client.AnyRevision)
	switch {
	case err != nil:
		return err
	case len(read.Labels) > 0:
		o.review("cancelled", "The order is stopped. Keep its box back, and destroy any printed label. If the box has left, ask the carrier to intercept it.")
	default:
		o.done("cancelled", "The order is stopped.")
	}
	return nil
}

// checkAndBuy sends the orders that pass the check. It does not wait for their labels.
func (s station) checkAndBuy(ctx context.Context, orders []*order) error {
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	var passed []*order
	for i, checked := range s.waybill.CheckBatch(ctx, requests(orders)) {
		o, warnings := orders[i], ""
		for _, w := range checked.Check.Warnings {
			warnings += w.Pointer + " " + w.Detail + ". "
		}
		err := checked.Err
		switch to := o.request.ShipTo; {
		case err != nil:
			err = o.refused(err)
		case warnings != "" && !slices.ContainsFunc(s.accepted, is(o.name)):
			o.review("warning", warnings+"Correct the row, or name the order in -accept.")
		case s.checkOnly:
			o.done("checked", fmt.Sprintf("%d g to %s, %s, %s %s", o.request.WeightG, to.Name, to.Street1, to.City, to.PostalCode))
		default:
			passed, err = append(passed, o), save(s.path(o, "ordered"), nil, 0)
		}
		if err != nil {
			return err
		}
	}
	for i, sent := range s.waybill.OrderBatch(ctx, requests(passed)) {
		if err := passed[i].refused(sent.Err); err != nil {
			return err
		}
	}
	return nil
}

func requests(orders []*order) (all []client.LabelRequest) {
	for _, o := range orders {
		all = append(all, o.request)
	}
	return all
}

// finish reads the order just before printing, because someone may have stopped it since the purchase.
// While the label is being bought and mayWait is true, it leaves the order without a result.
func (s station) finish(ctx context.Context, o *order, mayWait bool) error {
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	read, err := s.waybill.ShopOrder(ctx, o.request.ShopOrderID())
	if err != nil {
		return err
	}
	if len(read.Parcels) != 1 {
		o.review("not_shippable", fmt.Sprintf("Waybill has %d parcels for the order, and this program expects one.", len(read.Parcels)))
		return nil
	}
	parcel, intent := firstParcel(read)
	buying := parcel.Reason == "pending" || parcel.Reason == "in_doubt"
	switch {
	case o.differsFrom(intent) && (buying || parcel.MayShip):
		o.review("changed", "The label was ordered with other values, and may be printed. Unless the box has left, destroy that label and name the order in -again.")
	case parcel.MayShip && s.checkOnly:
		o.done("bought", parcel.TrackingNo)
	case parcel.MayShip:
		return s.print(ctx, o, parcel)
	case buying && mayWait && !s.checkOnly && intent.SettledBy != "person":
		return nil
	case buying:
		o.review(parcel.Reason, strings.TrimSpace("Do not buy the label elsewhere. Run the program again later. "+intent.Waiting.CarrierMessage))
	case parcel.Reason == "shipped":
		o.done("shipped", parcel.TrackingNo)
	case parcel.Reason == "no_label":
		o.review("no_label", "The order ended as "+intent.Reason+": "+cmp.Or(intent.CarrierMessage, "the carrier gave no message"))
	default:
		o.review("not_shippable", "Keep the box back. Waybill's reason is "+parcel.Reason+".")
	}
	return nil
}

// print sends a label to the printer at most once. Only the run that creates the label's file may print it. A second file
// records that the printer took it, so a crash between the two is reported instead of causing a second copy.
func (s station) print(ctx context.Context, o *order, parcel client.Parcel) error {
	file, receipt := s.path(o, parcel.TrackingNo+"."+string(o.request.LabelFormat)), s.path(o, parcel.TrackingNo+".printed")
	switch {
	case exists(receipt):
		o.done("printed_before", parcel.TrackingNo)
		return nil
	case !exists(s.path(o, "ordered")):
		o.review("maybe_printed", "The label was ordered with another -dir. Use that folder, or print the label in the console.")
		return nil
	}
	document, err := s.waybill.ParcelDocument(ctx, parcel.ParcelStatus)
	if failed, ok := errors.AsType[*client.Error](err); ok && failed.Code == client.DocumentPending {
		o.review("pending", "The label's document has not arrived. Run the program again later.")
		return nil
	} else if err != nil {
		return o.refused(err)
	}
	if err = save(file, document.Content, os.O_EXCL); err == nil {
		command := exec.CommandContext(ctx, s.printer[0], append(slices.Clone(s.printer[1:]), file)...) //nolint:gosec // The user gave this command.
		command.Stderr = os.Stderr
		if err = command.Run(); err == nil {
			if o.done("printed", parcel.TrackingNo); parcel.Warning != "" {
				o.review("label_warning", "The label was printed, but has the warning "+parcel.Warning+".")
			}
			return save(receipt, nil, 0)
		}
	}
	o.review("maybe_printed", "Look for the label at the printer. If it is not there, delete "+file+" and run the program again.")
	if errors.Is(err, os.ErrExist) {
		return nil
	}
	return fmt.Errorf("printing %s: %w", file, err)
}

// path names a file of an order. Escaping keeps a name such as "2027/1001" inside the folder.
func (s station) path(o *order, suffix string) string {
	return filepath.Join(s.dir, url.QueryEscape(o.request.Shop+"_"+o.name+"_"+suffix))
}

func exists(path string) bool {
	_, err := os.Stat(path)
	return err == nil
}

// save writes a file to the disk before it returns.
func save(path string, content []byte, flags int) error {
	file, err := os.OpenFile(path, os.O_WRONLY|os.O_CREATE|flags, 0o600) //nolint:gosec // G304: station.path escapes the name.
	if err != nil {
		return err
	}
	_, err = file.Write(content)
	return errors.Join(err, file.Sync(), file.Close())
}
