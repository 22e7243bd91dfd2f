package connector

import (
	"cmp"
	"encoding/json/jsontext"
	"encoding/json/v2"
	"errors"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"time"

	"waybill/carrier"
	"waybill/carrier/carrierkind"
)

const (
	// Version is the version of the protocol that this release speaks.
	Version = 1

	// MaxDeclaration is the size limit of a declaration, in bytes.
	MaxDeclaration = 64 << 10

	maxCodes            = 500
	maxKeyWindowSeconds = 10 * 365 * 24 * 60 * 60
)

// Declaration is what a connector says that it offers, with the defaults filled in.
type Declaration struct {
	ProtocolVersion  int               `json:"protocol_version"`
	Class            carrier.Class     `json:"class"`
	KeyWindowSeconds *int64            `json:"key_window_seconds"`
	Sandbox          bool              `json:"sandbox"`
	Services         []string          `json:"services"`
	GroundServices   []string          `json:"ground_services"`
	LabelFormats     []carrier.Format  `json:"label_formats"`
	LabelSizes       []string          `json:"label_sizes"`
	Operations       []Operation       `json:"operations"`
	Options          []carrier.Feature `json:"options"`
	Packaging        []string          `json:"packaging"`
	Limits           Limits            `json:"limits"`
	Prepaid          bool              `json:"prepaid"`
	VoidWindowDays   int64             `json:"void_window_days"`

	// Source is the JSON that the connector sent.
	Source []byte `json:"-"`

	// Ignored names the fields and values that this release does not know. They are either misspelled or from a later release.
	Ignored []string `json:"-"`
}

// Environment returns the environment that the connector declares.
func (d *Declaration) Environment() carrierkind.Environment {
	if d.Sandbox {
		return carrierkind.InSandbox
	}
	return carrierkind.InProduction
}

// Limits are the limits of a [Declaration].
type Limits struct {
	MaxWeightG      int64 `json:"max_weight_g"`
	MaxSideMM       int64 `json:"max_side_mm"`
	MaxPieces       int64 `json:"max_pieces"`
	MaxAddressLine  int64 `json:"max_address_line"`
	MaxCustomsItems int64 `json:"max_customs_items"`
	NeedsDimensions bool  `json:"needs_dimensions"`
	NeedsPhone      bool  `json:"needs_phone"`
	NeedsEmail      bool  `json:"needs_email"`
}

// The values that this release knows.
var (
	formats    = []carrier.Format{carrier.PDF, carrier.PNG, carrier.ZPL}
	sizes      = []string{"4x6", "a6", "a4", "letter"}
	operations = []Operation{Lookup, Void, Rates, Documents, Manifests, Tracking}
	options    = []carrier.Feature{
		carrier.FeatureReferences, carrier.FeatureResidential, carrier.FeatureShipDate, carrier.FeatureSignature,
		carrier.FeatureInsurance, carrier.FeatureSaturday, carrier.FeaturePackaging, carrier.FeatureBilling,
		carrier.Feature300DPI, carrier.FeatureReturn, carrier.FeatureCustoms, carrier.FeatureDDP, carrier.FeatureAbandon,
		carrier.FeatureITN, carrier.FeatureB13A, carrier.FeatureMerchantID, carrier.FeatureProductIDs,
		carrier.FeatureDangerousGoods, carrier.FeatureDryIce, carrier.FeatureAlcohol, carrier.FeatureReturnAddress,
	}
)

// The patterns of the protocol's identifiers. An id goes into a URL path, so it has no slash or dot.
var (
	ServicePattern = regexp.MustCompile(`^[a-z0-9_]{1,64}$`)
	IDPattern      = regexp.MustCompile(`^[A-Za-z0-9_-]{1,64}$`)
)

// Parse reads and validates a declaration.
func Parse(source []byte) (*Declaration, error) {
	if len(source) > MaxDeclaration {
		return nil, fmt.Errorf("the declaration is larger than %d bytes", MaxDeclaration)
	}
	d := &Declaration{
		Class: carrier.Blind, LabelSizes: []string{"4x6"}, VoidWindowDays: 30, Source: source,
		Limits: Limits{MaxWeightG: 70_000, MaxSideMM: 2000, MaxPieces: 1, MaxAddressLine: 35, MaxCustomsItems: 99},
	}
	if err := json.Unmarshal(source, d); err != nil {
		if wrong := WrongType(err); wrong != nil {
			return nil, fmt.Errorf("the declaration is invalid: %w", wrong)
		}
		return nil, errors.New("the declaration is not a JSON object")
	}
	d.ignoreUnknown()
	if err := d.validate(); err != nil {
		return nil, fmt.Errorf("the declaration is invalid: %w", err)
	}
	return d, nil
}

// ignoreUnknown removes the values that this release does not know, and lists them in Ignored with the unknown fields.
func (d *Declaration) ignoreUnknown() {
	d.LabelFormats = keepKnown(d, "label_formats", d.LabelFormats, formats)
	d.LabelSizes = keepKnown(d, "label_sizes", d.LabelSizes, sizes)
	d.Operations = keepKnown(d, "operations", d.Operations, operations)
	d.Options = keepKnown(d, "options", d.Options, options)
	understood, _ := json.Marshal(d) // It was decoded from JSON, so it can be encoded.
	d.ignoreFields("", d.Source, understood)
}

func keepKnown[T ~string](d *Declaration, field string, values, known []T) (kept []T) {
	for _, value := range values {
		switch {
		case !slices.Contains(known, value):
			d.Ignored = append(d.Ignored, field+": "+carrier.Sanitise(string(value)))
		case !slices.Contains(kept, value):
			kept = append(kept, value)
		}
	}
	return kept
}

// ignoreFields adds the fields of the object sent that the object understood lacks.
func (d *Declaration) ignoreFields(prefix string, sent, understood []byte) {
	var got, known map[string]jsontext.Value
	if json.Unmarshal(sent, &got) != nil || json.Unmarshal(understood, &known) != nil {
		return
	}
	for _, name := range slices.Sorted(maps.Keys(got)) {
		if known[name] == nil {
			d.Ignored = append(d.Ignored, prefix+carrier.Sanitise(name))
		} else {
			d.ignoreFields(prefix+name+".", got[name], known[name])
		}
	}
}

// validate returns the first mistake.
func (d *Declaration) validate() error {
	switch {
	case d.ProtocolVersion != Version:
		return fmt.Errorf("protocol_version must be %d, but is %d", Version, d.ProtocolVersion)
	case !slices.Contains([]carrier.Class{carrier.Keyed, carrier.ByLookup, carrier.Blind}, d.Class):
		return errors.New("class must be keyed, lookup or blind")
	case d.Class == carrier.ByLookup && !d.Offers(Lookup):
		return errors.New("class lookup requires the operation lookup")
	case d.Class == carrier.Keyed && (d.KeyWindowSeconds == nil || *d.KeyWindowSeconds < 0 || *d.KeyWindowSeconds > maxKeyWindowSeconds):
		return errors.New("class keyed requires key_window_seconds: how long a key is remembered, up to ten years, or 0 for ever")
	case len(d.Services) == 0:
		return errors.New("services must list at least one code")
	case slices.ContainsFunc(d.GroundServices, func(code string) bool { return !slices.Contains(d.Services, code) }):
		return errors.New("ground_services must list only codes that are in services")
	case len(d.LabelFormats) == 0:
		return errors.New("label_formats must list at least one of pdf, png and zpl")
	}
	for _, limit := range []struct {
		name               string
		value, least, most int64
	}{
		{"limits.max_weight_g", d.Limits.MaxWeightG, 1, 1_000_000},
		{"limits.max_side_mm", d.Limits.MaxSideMM, 1, 100_000},
		{"limits.max_pieces", d.Limits.MaxPieces, 1, carrier.MaxPieces},
		{"limits.max_address_line", d.Limits.MaxAddressLine, 10, 200},
		{"limits.max_customs_items", d.Limits.MaxCustomsItems, 1, 999},
		{"void_window_days", d.VoidWindowDays, 1, 365},
	} {
		if limit.value < limit.least || limit.value > limit.most {
			return fmt.Errorf("%s must be from %d to %d, but is %d", limit.name, limit.least, limit.most, limit.value)
		}
	}
	return cmp.Or(
		checkCodes("services", d.Services, ServicePattern, "lower-case letters, digits and underscores"),
		checkCodes("packaging", d.Packaging, IDPattern, "letters, digits, hyphens and underscores"))
}

func checkCodes(field string, codes []string, pattern *regexp.Regexp, characters string) error {
	if len(codes) > maxCodes {
		return fmt.Errorf("%s must list at most %d codes, but lists %d", field, maxCodes, len(codes))
	}
	for _, code := range codes {
		if !pattern.MatchString(code) {
			return fmt.Errorf("%s has the code %.70q, but a code must be 1 to 64 %s", field, code, characters)
		}
	}
	return nil
}

// Offers reports whether the operation is declared. A nil declaration offers nothing.
func (d *Declaration) Offers(op Operation) bool { return d != nil && slices.Contains(d.Operations, op) }

// KeyWindow returns how long a keyed connector remembers a key. Zero means for ever.
func (d *Declaration) KeyWindow() time.Duration {
	if d.KeyWindowSeconds == nil {
		return 0
	}
	return time.Duration(*d.KeyWindowSeconds) * time.Second
}
