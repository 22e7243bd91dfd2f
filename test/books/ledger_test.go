package books

// checkLedger compares the sum of journal rows with the truth. The play continues after a difference.
func (p *play) checkLedger(asOf day, rows []row, what string) {
	want, got := p.ledger(asOf), ledgerOf(rows)
	// Tax on a whole invoice may be allocated to the shops, or to none of them.
	for _, a := range accounts {
		for _, shop := range shops[1:] {
			if key := ledgerKey(a.number, a.currency, "tax", shop); a.tax == taxPerInvoice && got[key] == 0 {
				want[ledgerKey(a.number, a.currency, "tax", "")] += want[key]
				delete(want, key)
			}
		}
	}
	if differences := differences(want, got); differences != "" {
		p.t.Errorf("%s: ledger %s\n%s", p.today, what, differences)
	}
}

// ledger returns the true balance of each ledger account. Debits are positive.
func (w *world) ledger(asOf day) amounts {
	t, ledger := w.truth(asOf), amounts{}
	post := func(a account, shop, debit, credit string, cents int64) {
		ledger.add(cents, ledgerKey(a.number, a.currency, debit, shop))
		ledger.add(-cents, ledgerKey(a.number, a.currency, credit, shop))
	}
	for _, l := range t.lines {
		b, source := l.balance, "payable"
		if b.account.prepaid {
			source = "prepaid"
		}
		post(b.account, b.shop(), expense(l, asOf), source, l.net)
		post(b.account, b.shop(), "tax", source, l.tax)
	}
	for _, f := range t.faults {
		to := "held"
		if f.action() == "write-off" {
			to = "write_offs"
		} else if f.held() == 0 {
			continue
		}
		b := f.line.balance
		post(b.account, b.shop(), to, expense(f.line, asOf), f.net)
		if to == "held" {
			post(b.account, b.shop(), to, "tax", f.tax)
		}
	}
	for _, f := range t.awaited {
		// A decision that was made after the refund became overdue also applies to earlier days.
		if d := f.line.decided["void not credited"]; d != nil && d.action != "dispute" {
			continue
		}
		b := f.line.balance
		post(b.account, b.shop(), "receivable", expense(f.line, asOf), f.net)
		post(b.account, b.shop(), "receivable", "tax", f.tax)
	}
	for _, b := range t.accrued {
		post(b.account, b.shop(), "freight", "accrued", b.label.cost)
	}
	for _, p := range w.payments {
		if !p.reversed && p.date <= asOf {
			post(p.invoice.account, "", "payable", "cash", p.cents)
		}
	}
	return ledger
}

// expense is the ledger account of a line. A credit goes to the account of the charge that it refunds, if that is known.
func expense(l *line, asOf day) string {
	switch {
	case l.refunds != nil && l.refunds.invoice.counts(asOf):
		return expense(l.refunds, asOf)
	case isDuty(l.kind):
		return "duty"
	case l.kind == "invoice_level":
		return "fees"
	default:
		return "freight"
	}
}

// ledgerKey keeps shops apart, except in the ledger accounts that belong to a carrier account as a whole.
func ledgerKey(account, currency, ledger, shop string) string {
	if ledger == "payable" || ledger == "prepaid" || ledger == "cash" {
		shop = ""
	}
	return account + " " + currency + " " + ledger + " (" + shop + ")"
}

// ledgerOf adds up journal rows.
func ledgerOf(rows []row) amounts {
	ledger := amounts{}
	for _, r := range rows {
		ledger.add(r.cents("debit")-r.cents("credit"), ledgerKey(r["account"], r["currency"], r["ledger_account"], r["shop"]))
	}
	return ledger
}
