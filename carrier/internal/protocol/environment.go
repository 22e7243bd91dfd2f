package protocol

import (
	"errors"

	"waybill/carrier/carrierkind"
	"waybill/carrier/connector"
)

// Bind implements [connector.Account].
func (c *Connector) Bind(recorded carrierkind.Environment) { c.recorded.Store(&recorded) }

// Sandbox implements [carrier.Sandboxer]. The declaration decides only until the account's environment has been recorded.
func (c *Connector) Sandbox() bool {
	if recorded := c.recorded.Load(); recorded != nil && *recorded != "" {
		return recorded.IsTestBeside(carrierkind.InProduction)
	}
	d := c.Declared()
	return c.cfg.Sandbox || d != nil && d.Sandbox
}

// checkEnvironment returns an error unless the connector declares the environment in which the account's orders were placed.
func (c *Connector) checkEnvironment(d *connector.Declaration) error {
	switch recorded := c.recorded.Load(); {
	case c.cfg.Sandbox && !d.Sandbox:
		return unusableError{errors.New("carriers.yaml says sandbox: true, but the connector does not declare that it is a sandbox")}
	case recorded == nil:
		return nil
	case *recorded == "": // Another process may already have accepted orders under an earlier declaration.
		return errors.New("the connector's first declaration has not been recorded yet")
	case d.Sandbox == c.Sandbox():
		return nil
	case d.Sandbox:
		return unusableError{errors.New("the connector now declares that it is a sandbox, but this is a production account; " + crossingRemedy)}
	}
	return unusableError{errors.New("the connector no longer declares that it is a sandbox, but this is a test account; " + crossingRemedy)}
}

const crossingRemedy = "restart Waybill to make it a new account, or change the connector back"
