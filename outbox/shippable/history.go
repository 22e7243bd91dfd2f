package shippable

// MustStay returns the SQL condition that a label's parcel must not leave now, because the label has an obstacle other than [Test] or
// needs a confirmation.
//
// Whenever a parcel changes, a trigger stores this value in label_changes for each of its labels. It calls the database function must_stay,
// whose body is a copy of MustStay("l"). If the rule changes, a test fails until a migration replaces that copy.
func MustStay(l string) string {
	return overVersions(l, `NOT (`+obstacles(l)+` || `+confirmations(l)+`) <@ '{`+string(Test)+`}'`)
}

// StoppedAt returns SQL for the value that [MustStay] had at a time. It is NULL if no change had been recorded by then.
func StoppedAt(l, time string) string {
	return `(
		SELECT must_stay FROM label_changes WHERE label_id = ` + l + `.label_id AND must_stay IS NOT NULL AND changed_at <= ` + time + `
		ORDER BY changed_at DESC LIMIT 1
	)`
}
