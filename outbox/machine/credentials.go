package machine

// SecretChanged means that an open call was sent with another secret or to another address, and that the account has not shown
// that it is still the same customer of the carrier.
const SecretChanged Reason = "secret_changed"

// ConcludeProof ends an attempt that has asked an account without lookups for a label that it is known to have sold. Only
// if the account has shown that label may the open call be repeated under its key.
func ConcludeProof(before Progress, shown bool, err error) Conclusion {
	c := Conclusion{State: Pending, Reason: SameKeyRepeat, Follow: Later}
	switch {
	case shown:
	case err != nil && before.FailedLookups < maxRepeats:
		c.Reason, c.Delay = LookupFailed, heldDelay
	default:
		c = review(SecretChanged).note("review")
	}
	c.Streak = before.Streak
	return c
}
