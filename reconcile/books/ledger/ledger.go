// Package ledger names the general ledger accounts of the monthly journal, and maps them to a company's own codes.
package ledger

import (
	"cmp"
	"errors"
	"fmt"
	"regexp"
	"slices"

	"waybill/carrier/invoice"
)

// ErrNeedsFull means that the books cannot be derived from the results of the latest reconciliation.
var ErrNeedsFull = errors.New("the stored results are out of date, so the books need a full evaluation")

// Account is a general ledger account. Its value is stored, and is its default code.
type Account string

// The accounts.
const (
	Freight     Account = "freight"     // Expense: carriage, surcharges and corrections.
	Fees        Account = "fees"        // Expense: account fees and rounding.
	Duty        Account = "duty"        // Expense: duty and brokerage.
	WriteOffs   Account = "write_offs"  // Expense: claims that were given up.
	Differences Account = "differences" // Income or expense: settlement discounts and small remainders.
	Tax         Account = "tax"         // Asset or expense: tax on the invoices.
	ImportTax   Account = "import_tax"  // Asset or expense: import VAT, which the carrier paid on the goods.
	Held        Account = "held"        // Asset: billed amounts that await a decision or a credit.
	Receivable  Account = "receivable"  // Asset: charges for void labels, whose refund is not overdue yet.
	Prepaid     Account = "prepaid"     // Asset: postage on deposit with a carrier.
	Cash        Account = "cash"        // Asset: the bank or clearing account that payments leave.
	Payable     Account = "payable"     // Liability: invoices that have not been paid.
	Accrued     Account = "accrued"     // Liability: labels that have not been billed.
)

// Accounts returns all accounts, in the order of reports.
func Accounts() []Account {
	return []Account{Freight, Fees, Duty, WriteOffs, Differences, Tax, ImportTax, Held, Receivable, Prepaid, Cash, Payable, Accrued}
}

// For returns the account that a kind of charge is debited to.
func For(kind invoice.Kind) Account {
	switch kind {
	case invoice.Tax:
		return Tax
	case invoice.ImportTax:
		return ImportTax
	case invoice.Duty, invoice.Brokerage:
		return Duty
	case invoice.InvoiceLevel, invoice.Rounding, invoice.Transfer:
		return Fees
	default:
		return Freight
	}
}

// Codes are a company's codes by account name. ByShop overrides Default.
type Codes struct {
	Default map[string]string
	ByShop  map[string]map[string]string
}

// Of returns the code of an account for a shop.
func (c Codes) Of(a Account, shop string) string {
	return cmp.Or(c.ByShop[shop][string(a)], c.Default[string(a)], string(a))
}

// Has reports whether the company has given an account a code for a shop. No account borrows the code of
// another, because that would book an asset as an expense, or an expense as cash.
func (c Codes) Has(a Account, shop string) bool {
	return c.ByShop[shop][string(a)] != "" || c.Default[string(a)] != ""
}

// CheckName checks a code, or another name that an accounting program must recognise.
func CheckName(setting, name string) error {
	if !validCode.MatchString(name) {
		return fmt.Errorf("%s must start with a letter or digit, and have at most 100 characters and no semicolon", setting)
	}
	return nil
}

// OwedByShop reports whether a shop has its own code for what is owed to the carrier, or for the money that pays it.
func (c Codes) OwedByShop() bool {
	for _, codes := range c.ByShop {
		if codes[string(Payable)]+codes[string(Prepaid)]+codes[string(Cash)] != "" {
			return true
		}
	}
	return false
}

// validCode starts with a letter or digit, so that no spreadsheet takes it for a formula.
var validCode = regexp.MustCompile(`^[\pL\pN][^\pC;]{0,99}$`)

// Validate checks the names and codes.
func (c Codes) Validate() error {
	check := func(where string, codes map[string]string) error {
		for name, code := range codes {
			if !slices.Contains(Accounts(), Account(name)) {
				return fmt.Errorf("%s.%s is not a ledger account: use one of %s", where, name, Accounts())
			}
			if err := CheckName(where+"."+name, code); err != nil {
				return err
			}
		}
		return nil
	}
	err := check("ledger", c.Default)
	for shop, codes := range c.ByShop {
		err = cmp.Or(err, check("shop_ledger."+shop, codes))
	}
	return err
}
