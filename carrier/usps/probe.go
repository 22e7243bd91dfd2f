package usps

import "context"

// Probe implements [carrier.Prober]. It requests a new payment authorisation, which tests the credentials and the account
// at no cost.
func (a *Adapter) Probe(ctx context.Context) error {
	if err := a.tokens.Probe(ctx); err != nil {
		return err
	}
	access, err := a.tokens.Token(ctx)
	if err != nil {
		return err
	}
	_, err = a.authorisePayment(ctx, access)
	return err
}
