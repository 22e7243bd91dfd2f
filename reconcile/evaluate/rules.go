package evaluate

import (
	"cmp"
	"errors"
	"fmt"
	"math/big"
	"path/filepath"
	"slices"
	"time"

	"waybill/carrier/invoice"
	"waybill/internal/settingsfile"
	"waybill/internal/yamlconf"
	"waybill/reconcile"
	"waybill/reconcile/books/ledger"
	"waybill/reconcile/ingest"
)

// Rules is one carrier's entry in the rules file.
type Rules struct {
	// GraceDays is how long the carrier may take to bill a label or credit a void. Nil selects the default.
	GraceDays *int `yaml:"grace_days"`

	// LateDays, DisputeDays and DoubtDays are as in [reconcile.Rules]. Zero selects the default.
	LateDays    int `yaml:"late_days"`
	DisputeDays int `yaml:"dispute_days"`
	DoubtDays   int `yaml:"doubt_days"`

	// RoundingMinor is by how many minor units a stated total may differ from its lines.
	RoundingMinor int64 `yaml:"rounding_minor"`

	// Accounts lists the expected account numbers. If it is empty, any account is accepted.
	Accounts []accountRules `yaml:"accounts"`

	// Tolerances are by kind of charge; "price" is a label's price as a whole, and "total" is the allowance for everything else.
	Tolerances map[string]toleranceRules `yaml:"tolerances"`

	// Charges gives the kind of charges by whole name or code. It overrides the built-in tables.
	Charges map[string]string `yaml:"charges"`

	// Limits bound the charges that have no price to be compared with.
	Limits limitRules `yaml:"limits"`

	// PaymentDays is the payment term of invoices that state no due date. The default is 30.
	PaymentDays *int `yaml:"payment_days"`
	// Prepaid says that the carrier debits a prepaid account. By default, that is true of transaction feeds.
	Prepaid *bool `yaml:"prepaid"`

	// Ledger gives the journal's ledger codes by name. ShopLedger overrides them for single shops.
	Ledger     map[string]string            `yaml:"ledger"`
	ShopLedger map[string]map[string]string `yaml:"shop_ledger"`
	// Supplier is the carrier's name in the accounting program. The default is the name of the account.
	Supplier string `json:",omitempty" yaml:"supplier"`

	// file is the absolute path from which [LoadRules] read the rules.
	file string
}

// limitRules are [reconcile.Limits].
type limitRules struct {
	AccountFees *int64 `yaml:"account_fees"`
	Customs     *int64 `yaml:"customs"`
	Unpriced    *int64 `yaml:"unpriced"`
}

type accountRules struct {
	Number string `yaml:"number"`
	// EveryDays is the longest time between two invoices; 0 expects none.
	EveryDays int `yaml:"invoice_every_days"`
}

type toleranceRules struct {
	Over  allowanceRules `yaml:"over"`
	Under allowanceRules `yaml:"under"`
}

// allowanceRules bound a difference by an amount in minor units, or by a share such as "1.5".
type allowanceRules struct {
	Minor   int64  `yaml:"minor"`
	Percent string `yaml:"percent"`
}

// LoadRules reads a rules file: the rules by carrier. It returns nothing for an empty path.
func LoadRules(path string) (map[string]Rules, error) {
	var file struct {
		Carriers map[string]Rules `yaml:"carriers"`
	}
	if path == "" {
		return file.Carriers, nil
	}
	content, err := settingsfile.Read(path, settingsfile.YAML)
	if err == nil {
		err = yamlconf.Decode(content, &file)
	}
	if err != nil {
		return nil, err
	}
	if path, err = filepath.Abs(path); err != nil {
		return nil, err
	}
	for name, r := range file.Carriers {
		if err := r.check(); err != nil {
			return nil, fmt.Errorf("carriers.%s: %w", name, err)
		}
		r.file = path
		file.Carriers[name] = r
	}
	return file.Carriers, nil
}

// Entry returns the carrier entry that the rules describe.
func (c Rules) Entry(name string) ingest.Entry {
	entry := ingest.Entry{Name: name}
	for _, a := range c.Accounts {
		entry.Accounts = append(entry.Accounts, a.Number)
	}
	return entry
}

func (c Rules) checkCharges() error {
	for name, kind := range c.Charges {
		if _, known := invoice.ParseKind(kind); !known {
			return fmt.Errorf("charges.%s is %q: use one of %s", name, kind, invoice.Kinds())
		}
	}
	return nil
}

// graceDays is how long a carrier may take to bill a label by default.
const graceDays = 14

// refundDays is how long the refund of a void label may take by default. EasyPost documents 15 to 30 days:
// https://docs.easypost.com/docs/shipments/shipping-refund
const refundDays = 35

// grace are the days of grace.
func (c Rules) grace() int { return *cmp.Or(c.GraceDays, new(graceDays)) }

const maxDays = 1000

func (c Rules) check() error {
	for name, days := range map[string]int{
		"grace_days": c.grace(), "late_days": c.LateDays, "dispute_days": c.DisputeDays, "doubt_days": c.DoubtDays,
		"payment_days": *cmp.Or(c.PaymentDays, new(0)),
	} {
		if days < 0 || days > maxDays {
			return fmt.Errorf("%s must be 0 to %d", name, maxDays)
		}
	}
	if c.RoundingMinor < 0 || c.RoundingMinor > 1 {
		return errors.New("rounding_minor must be 0 or 1: a larger difference means that a line is missing")
	}
	for _, a := range c.Accounts {
		if a.Number == "" || a.EveryDays < 0 || a.EveryDays > maxDays {
			return errors.New("accounts need a number and invoice_every_days of 0 or more")
		}
	}
	for _, limit := range []*int64{c.Limits.AccountFees, c.Limits.Customs, c.Limits.Unpriced} {
		if limit != nil && *limit < 0 {
			return errors.New("limits must not be negative")
		}
	}
	if c.Supplier != "" {
		if err := ledger.CheckName("supplier", c.Supplier); err != nil {
			return err
		}
	}
	_, err := c.tolerances()
	return cmp.Or(err, c.checkCharges(), ledger.Codes{Default: c.Ledger, ByShop: c.ShopLedger}.Validate())
}

// tolerances are the tolerances as the rules take them.
func (c Rules) tolerances() (map[invoice.Kind]reconcile.Tolerance, error) {
	out := make(map[invoice.Kind]reconcile.Tolerance, len(c.Tolerances))
	for name, t := range c.Tolerances {
		kind, known := invoice.ParseKind(name)
		if !known && kind != reconcile.Price && kind != reconcile.Total {
			return nil, fmt.Errorf("tolerances.%s is neither a charge kind nor %s or %s", name, reconcile.Price, reconcile.Total)
		}
		over, err := t.Over.allowance()
		if err != nil {
			return nil, fmt.Errorf("tolerances.%s.over: %w", name, err)
		}
		under, err := t.Under.allowance()
		if err != nil {
			return nil, fmt.Errorf("tolerances.%s.under: %w", name, err)
		}
		out[kind] = reconcile.Tolerance{Over: over, Under: under}
	}
	return out, nil
}

func (a allowanceRules) allowance() (reconcile.Allowance, error) {
	points, ok := new(big.Rat).SetString(cmp.Or(a.Percent, "0"))
	if !ok {
		return reconcile.Allowance{}, fmt.Errorf("percent %q must be a number such as 1.5", a.Percent)
	}
	points.Mul(points, big.NewRat(100, 1))
	if !points.IsInt() || points.Sign() < 0 || points.Cmp(big.NewRat(10_000, 1)) > 0 || a.Minor < 0 {
		return reconcile.Allowance{}, errors.New("minor must not be negative, and percent be 0 to 100 with two decimals at most")
	}
	return reconcile.Allowance{Cents: a.Minor, BasisPoints: points.Num().Int64()}, nil
}

// matching returns the parameters of the matching rules.
func (r Request) matching() (reconcile.Rules, error) {
	zone, zoneErr := time.LoadLocation(r.Timezone)
	tolerances, err := r.Rules.tolerances()
	return reconcile.Rules{
		AsOf: r.AsOf, Since: r.Since, GraceDays: r.Rules.grace(), RefundDays: *cmp.Or(r.Rules.GraceDays, new(refundDays)),
		Zone: zone, Tolerances: tolerances,
		LateDays: r.Rules.LateDays, DisputeDays: r.Rules.DisputeDays, DoubtDays: r.Rules.DoubtDays, Limits: reconcile.Limits(r.Rules.Limits),
	}, cmp.Or(zoneErr, err)
}

// knows tells whether an account is among those listed, zeros in front aside.
func (c Rules) knows(account string) bool {
	return len(c.Accounts) == 0 || slices.ContainsFunc(c.Accounts, func(a accountRules) bool {
		return reconcile.SameAccount(a.Number, account)
	})
}
