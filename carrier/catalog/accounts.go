package catalog

import (
	"fmt"

	"waybill/internal/platform/settingsfile"
	"waybill/internal/platform/yamlconf"
)

// Account identifies a carrier entry for reconciliation.
type Account struct{ Name, Kind, Number string }

// Accounts lists the entries of a carriers file without reading their credentials.
func Accounts(path string) ([]Account, error) {
	content, err := settingsfile.Read(path, settingsfile.YAML)
	if err != nil {
		return nil, err
	}
	var f file
	if err := yamlconf.Decode(content, &f); err != nil {
		return nil, fmt.Errorf("%s: %w", path, err)
	}
	accounts := make([]Account, len(f.Carriers))
	for i, e := range f.Carriers {
		accounts[i] = Account{Name: e.Name, Kind: e.Kind, Number: e.Account}
	}
	return accounts, nil
}
