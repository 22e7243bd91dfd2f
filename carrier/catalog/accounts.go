package catalog

import (
	"fmt"

	"waybill/internal/settingsfile"
)

// Account identifies a carrier entry.
type Account struct {
	Name, Kind, Number string
	// Currency is empty if the entry lacks one that it needs.
	Currency string
	// Resold is the carrier that an EasyPost entry buys from.
	Resold string
}

// Accounts lists the entries of a carriers file without reading their credentials.
func Accounts(path string) ([]Account, error) {
	content, err := settingsfile.Read(path, settingsfile.YAML)
	if err != nil {
		return nil, err
	}
	f, err := decode(content)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", path, err)
	}
	accounts := make([]Account, len(f.Carriers))
	for i, e := range f.Carriers {
		accounts[i] = e.account()
	}
	return accounts, nil
}

// Account returns the named account, or the zero Account for an unknown name.
func (c *Catalog) Account(name string) Account { return c.carriers[name].entry.account() }

func (e entry) account() Account {
	resold, _ := e.Options["carrier"].(string)
	return Account{Name: e.Name, Kind: e.Kind, Number: e.Account, Currency: e.Currency, Resold: resold}
}
