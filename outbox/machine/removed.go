package machine

// AccountRemoved means that no worker has the intent's account, so the carrier cannot be asked.
const AccountRemoved Reason = "account_removed"

// ConcludeRemoved sends an intent to manual review because it may have a label at a removed account. Its
// open calls stay open.
func ConcludeRemoved(p Progress) Conclusion {
	c := review(AccountRemoved).note("review")
	c.Streak = p.Streak
	return c
}
