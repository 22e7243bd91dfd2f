package catalog

import (
	"cmp"

	"waybill/carrier/internal/servicename"
)

// ServiceName returns the readable name of one of an account's service codes, such as "ground" for UPS's "03".
// It returns the code itself if that is readable already, or if the account is not configured.
func (c *Catalog) ServiceName(account, code string) string {
	return cmp.Or(c.Limits(account).ServiceNames[code], code)
}

// ServiceCode returns the code of the account's service that has the given name. Any other text, such as a code, is
// returned unchanged.
func (c *Catalog) ServiceCode(account, service string) string {
	code, _ := servicename.Code(c.Limits(account).ServiceNames, service)
	return cmp.Or(code, service)
}

// NamedServiceCode returns the code that a service name has at the kind of carrier that uses the name. Unlike
// [Catalog.ServiceCode], it does not depend on the configuration.
func NamedServiceCode(name string) (string, bool) { return servicename.Code(servicename.UPS, name) }
