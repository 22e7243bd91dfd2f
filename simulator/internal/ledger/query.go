package ledger

func (l *Ledger) index(r Record) {
	at := len(l.records)
	l.records = append(l.records, r)
	if r.CarrierKey != "" && r.Digest != "" { // In old ledgers a void has its charge's key and no digest.
		l.byKey[r.CarrierKey] = at
	}
	if r.Kind == Void {
		if charge, ok := l.byLabel[r.LabelID]; ok && r.NothingToRefund {
			l.records[charge].BilledOnScan = true
		} else if ok {
			l.records[charge].Voided, l.records[charge].VoidedAt = true, r.At
		}
		return
	}
	l.byLabel[r.LabelID] = at
	for _, no := range r.TrackingNos() {
		l.byTracking[no] = at
	}
	l.byDialect[r.Dialect] = append(l.byDialect[r.Dialect], at)
	l.byReference[r.Reference] = append(l.byReference[r.Reference], at)
	if r.RemoteID != "" {
		l.byRemoteID[r.RemoteID] = append(l.byRemoteID[r.RemoteID], at)
	}
}

// Entries returns all entries, oldest first.
func (l *Ledger) Entries() []Entry {
	l.mu.Lock()
	defer l.mu.Unlock()
	entries := make([]Entry, len(l.records))
	for i, r := range l.records {
		entries[i] = r.Entry
	}
	return entries
}

// Statement returns the charges and voids of one dialect, oldest first.
func (l *Ledger) Statement(dialect string) (entries []Entry) {
	l.mu.Lock()
	defer l.mu.Unlock()
	sold := map[string]bool{}
	for _, r := range l.records {
		if r.Kind == Charge && r.Dialect == dialect {
			sold[r.LabelID] = true
		}
		if sold[r.LabelID] {
			entries = append(entries, r.Entry)
		}
	}
	return entries
}

// ByKey returns the latest charge or void with an idempotency key.
func (l *Ledger) ByKey(key string) (Record, bool) { return l.one(l.byKey, key) }

// ByLabel returns the charge for a label.
func (l *Ledger) ByLabel(id string) (Record, bool) { return l.one(l.byLabel, id) }

// ByTracking returns the charge that has a piece with the tracking number.
func (l *Ledger) ByTracking(no string) (Record, bool) { return l.one(l.byTracking, no) }

// ByReference returns the charges with a reference, oldest first.
func (l *Ledger) ByReference(reference string) []Record { return l.all(l.byReference, reference) }

// ByRemoteID returns the charges for a prepared shipment, oldest first.
func (l *Ledger) ByRemoteID(id string) []Record { return l.all(l.byRemoteID, id) }

// ByDialect returns the charges of one dialect, oldest first.
func (l *Ledger) ByDialect(dialect string) []Record { return l.all(l.byDialect, dialect) }

func (l *Ledger) one(index map[string]int, key string) (Record, bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if at, ok := index[key]; ok {
		return l.records[at], true
	}
	return Record{}, false
}

func (l *Ledger) all(index map[string][]int, key string) (charges []Record) {
	l.mu.Lock()
	defer l.mu.Unlock()
	for _, at := range index[key] {
		charges = append(charges, l.records[at])
	}
	return charges
}
