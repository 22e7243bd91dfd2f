// Package osuser identifies the operating system's user, whom the audit log names if a command has no --actor.
package osuser

import (
	"errors"
	"fmt"
	"os"
	"os/user"
	"runtime"
	"slices"
	"strconv"
)

// Account is a user of the operating system.
type Account struct {
	// Name is empty if the account has none, as in Waybill's container image.
	Name string
	UID  int
}

// Current returns the account of this process.
func Current() Account {
	account := Account{UID: os.Getuid()}
	if current, err := user.Current(); err == nil {
		account.Name = current.Username
	}
	return account
}

// sharedNames identify no person, whatever their user id is. Waybill records its own decisions under the first three,
// and reconciliation does not treat a decision by "reconcile" as a person's.
var sharedNames = []string{"waybill", "reconcile", "nightly", "root", "nobody", "nonroot"}

// isPersonal reports whether the account has a name, and is neither root nor the account of a service.
func (a Account) isPersonal() bool {
	firstPersonalUID := 1000
	if runtime.GOOS == "darwin" {
		firstPersonalUID = 501
	}
	return a.Name != "" && a.UID >= firstPersonalUID && !slices.Contains(sharedNames, a.Name)
}

// Person returns the name of the person who uses the account. For a shared account, that is the user who ran sudo.
// The name is not verified.
func (a Account) Person(getenv func(string) string) (string, error) {
	sudoUID, _ := strconv.Atoi(getenv("SUDO_UID")) // Without sudo, 0 rules the account out.
	for _, account := range []Account{a, {Name: getenv("SUDO_USER"), UID: sudoUID}} {
		if account.isPersonal() {
			return account.Name, nil
		}
	}
	if a.Name == "" {
		return "", errors.New("this process has no user name")
	}
	return "", fmt.Errorf("the user name %q does not identify a person", a.Name)
}
