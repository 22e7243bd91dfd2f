//go:build faultinject

package crash

import (
	"context"
	"fmt"
	"strings"
	"sync"
	"time"

	"waybill/carrier"
)

// The carrier's promises. A late purchase takes effect just within them.
const (
	lag        = 2 * time.Second
	processing = 6 * time.Second
)

// quiet is the quiet period that follows from them.
const quiet = lag + processing

// classes are the three kinds of carrier. The one with look-ups alone also buys in two steps.
var classes = map[carrier.Class]carrier.Capabilities{
	carrier.Keyed:    {Void: true, Key: &carrier.Key{}},
	carrier.ByLookup: {Void: true, Lookup: &carrier.Lookup{Lag: lag, Processing: processing}},
	carrier.Blind:    {Void: true},
}

const account = "SIM-1"

// spare is the carrier to which orders fail over. It shares the ledger but not keys or lookups.
const spare = "spare"

// firstLabel begins the carrier's id of the label that a story's is to replace.
const firstLabel = "FIRST-"

// reply is what the carrier does with one purchase call.
type reply struct {
	// charge: the label is sold, after a delay of late, whatever the answer says.
	charge    bool
	late      time.Duration
	overPrice bool

	// short leaves the last piece out of the response.
	short bool

	// answer is what the caller hears; the zero value is the truth.
	answer carrier.Result
}

// charge is one line of the carrier's ledger.
type charge struct {
	label  carrier.Label
	at     time.Time
	seller string
	key    string
}

// witness is the carrier, and its ledger is the evidence against us. It outlives all processes.
type witness struct {
	links     bool // Responses link to the document.
	connector bool // Processes reach the carrier through a connector.
	offline   bool // Shipments are prepared without a request, as offlineID.

	// shipsAnyway is the account's setting. Searches then miss until the second call.
	shipsAnyway bool

	caps carrier.Capabilities
	now  func() time.Time

	mu     sync.Mutex
	hidden bool // Searches miss.
	script []reply
	calls  int
	sold   map[string][]charge // by reference
	byKey  map[string]carrier.Label
	voids  map[string]int // calls, by the carrier's id of the label
	twice  bool           // a label was sold while the void of another was not confirmed
	early  bool           // the first label was to be void while there was no other

	// first is the parcel's previous label, if lookups are to show it.
	first carrier.Label

	// prepared is what a two-step carrier has made, by its id: the reference. Nothing keeps it from
	// being sold twice but us.
	prepared map[string]string

	manifestScript []manifestReply
	forms          []carrier.ManifestForm
}

func newWitness(class carrier.Class, now func() time.Time, script []reply) *witness {
	return &witness{
		caps: classes[class], now: now, script: script,
		sold: map[string][]charge{}, byKey: map[string]carrier.Label{}, voids: map[string]int{}, prepared: map[string]string{},
	}
}

// twoStep tells whether the carrier sells only what it has made before, and gives documents apart.
func (w *witness) twoStep() bool { return w.caps.Key == nil && w.caps.Lookup != nil && !w.connector }

func (w *witness) prepare(p carrier.Purchase) carrier.Preparation {
	w.mu.Lock()
	defer w.mu.Unlock()
	id := fmt.Sprintf("shp_%d", len(w.prepared)+1)
	w.prepared[id] = p.Reference
	return carrier.Preparation{RemoteID: id}
}

// buy follows the script; after it every call is bought.
func (w *witness) buy(seller string, p carrier.Purchase) carrier.Result {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.calls++
	if w.twoStep() && w.prepared[p.RemoteID] != p.Reference && (!w.offline || p.RemoteID != offlineID) {
		return carrier.Result{Outcome: carrier.Rejected, Code: "not_prepared"}
	}
	do := reply{charge: true}
	if len(w.script) > 0 {
		do, w.script = w.script[0], w.script[1:]
	}
	var label carrier.Label
	if do.charge {
		label = w.charge(seller, p, do.late)
	}
	if do.overPrice {
		return carrier.Result{Outcome: carrier.Unknown, Code: carrier.CodeOverPrice, Label: &label}
	}
	if do.short {
		label.Pieces = label.Pieces[:len(label.Pieces)-1]
	}
	if do.answer.Outcome != "" {
		return do.answer
	}
	return carrier.Result{Outcome: carrier.Bought, Label: &label}
}

// charge sells a label; once for a key that is honoured, and otherwise as often as it is asked to.
func (w *witness) charge(seller string, p carrier.Purchase, late time.Duration) carrier.Label {
	if label, known := w.byKey[seller+p.CarrierKey]; known && w.caps.Class(0) == carrier.Keyed {
		return label
	}
	for _, c := range w.sold[p.Reference] {
		w.twice = w.twice || w.voids[c.label.ID] < 2 // The response to the first void is lost.
	}
	n := len(w.sold[p.Reference]) + 1
	label := carrier.Label{
		ID: fmt.Sprintf("L-%s-%d", p.Reference, n), TrackingNo: fmt.Sprintf("T-%s-%d", p.Reference, n),
		Reference: p.Reference, Service: p.Shipment.Service, WeightG: p.Shipment.WeightG,
		Cost: carrier.Money{Cents: 612, Currency: "USD"},
	}
	if !w.twoStep() {
		label.Document = printable(p.Shipment.Format)
	}
	if w.links {
		label.DocumentLink = "https://files.example/" + label.ID
	}
	if p.Shipment.Pieces != nil {
		label.Pieces = piecesOf(label.TrackingNo, label.Document)
	}
	w.byKey[seller+p.CarrierKey] = label
	w.sold[p.Reference] = append(w.sold[p.Reference], charge{seller: seller, key: p.CarrierKey, label: label, at: w.now().Add(late)})
	return label
}

func printable(f carrier.Format) carrier.Document {
	return carrier.Document{Format: f, Content: []byte("%PDF-1.7")}
}

// find shows what has taken effect and is in the index by now.
func (w *witness) find(seller string, q carrier.Query) []carrier.Label {
	w.mu.Lock()
	defer w.mu.Unlock()
	byKey := w.caps.Lookup != nil && w.caps.Lookup.ByKey
	if w.hidden || w.shipsAnyway && w.calls < 2 {
		return nil
	}
	if q.Reference == w.first.Reference {
		return []carrier.Label{w.first}
	}
	var found []carrier.Label
	for _, c := range w.sold[q.Reference] {
		if c.seller == seller && (!byKey || c.key == q.CarrierKey) && !w.now().Before(c.at.Add(lag)) {
			label := c.label
			label.Voided = w.voids[label.ID] > 0
			found = append(found, label)
		}
	}
	return found
}

// ledger is everything that was sold or is about to be, by reference.
func (w *witness) ledger() (sold map[string][]carrier.Label, calls int) {
	w.mu.Lock()
	defer w.mu.Unlock()
	sold = map[string][]carrier.Label{}
	for reference, charges := range w.sold {
		for _, c := range charges {
			sold[reference] = append(sold[reference], c.label)
		}
	}
	return sold, w.calls
}

func (w *witness) void(carrierLabelID string) carrier.VoidResult {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.voids[carrierLabelID]++
	w.early = w.early || strings.HasPrefix(carrierLabelID, firstLabel) && len(w.sold) == 0
	if w.voids[carrierLabelID] == 1 {
		return carrier.VoidResult{State: carrier.VoidUnknown, Code: "timeout"}
	}
	return carrier.VoidResult{State: carrier.Voided}
}

// voided is how many of the labels are void.
func (w *witness) voided() int {
	w.mu.Lock()
	defer w.mu.Unlock()
	return len(w.voids)
}

func (w *witness) soldTwice() bool {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.twice
}

func (w *witness) voidedEarly() bool {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.early
}

// line is the carrier as one process reaches it: the dead reach nobody.
type line struct {
	*witness

	proc *process
	name string
}

func (l line) Name() string                                { return l.name }
func (l line) Account() string                             { return account }
func (l line) Capabilities() carrier.Capabilities          { return l.caps }
func (l line) Check(carrier.Shipment) []carrier.FieldError { return nil }

// Void voids the label at the first call, whose answer is lost.
func (l line) Void(_ context.Context, r carrier.VoidRequest) carrier.VoidResult {
	if l.proc.grave() {
		return carrier.VoidResult{State: carrier.VoidUnknown}
	}
	return l.void(r.LabelID)
}

func (l line) Buy(_ context.Context, p carrier.Purchase) carrier.Result {
	if l.proc.grave() {
		return carrier.Result{Outcome: carrier.Unknown}
	}
	return l.buy(l.name, p)
}

func (l line) Find(_ context.Context, q carrier.Query) ([]carrier.Label, error) {
	if l.proc.grave() {
		return nil, errGrave
	}
	if l.caps.Lookup == nil {
		return nil, carrier.ErrNoLookup
	}
	return l.find(l.name, q), nil
}

func (l line) Search(_ context.Context, q carrier.Query) ([]carrier.Label, error) {
	if l.proc.grave() {
		return nil, errGrave
	}
	return l.find(l.name, q), nil
}

// twoStepLine is the line to a two-step carrier.
type twoStepLine struct{ line }

func (l twoStepLine) Prepare(_ context.Context, p carrier.Purchase) carrier.Preparation {
	if l.proc.grave() {
		return carrier.Preparation{}
	}
	return l.prepare(p)
}

const offlineID = "2026-12-31"

func (l twoStepLine) PrepareOffline(carrier.Shipment) string {
	if l.offline {
		return offlineID
	}
	return ""
}

func (l twoStepLine) Document(_ context.Context, r carrier.DocumentRequest) (carrier.Document, error) {
	if l.proc.grave() {
		return carrier.Document{}, errGrave
	}
	return printable(r.Format), nil
}

func (l twoStepLine) FetchLink(ctx context.Context, _ string, format carrier.Format) (carrier.Document, error) {
	return l.Document(ctx, carrier.DocumentRequest{Format: format})
}

// lineOf is how a process reaches the carrier.
func (w *witness) lineOf(p *process, name string) carrier.Carrier {
	l := line{witness: w, proc: p, name: name}
	if w.twoStep() {
		return twoStepLine{l}
	}
	return l
}
