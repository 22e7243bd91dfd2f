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
		b := l.balance
		post(b.account, b.shop(), expense(l), owedTo(b.account), l.net)
		post(b.account, b.shop(), "tax", owedTo(b.account), l.tax)
	}
	for _, s := range t.settlements {
		b, charged := s.line.balance, expense(s.line)
		if s.credit == nil {
			post(b.account, b.shop(), owedTo(b.account), charged, s.net)
			post(b.account, b.shop(), owedTo(b.account), "tax", s.tax)
			continue
		}
		// A credit lowers the cost that it settles, whatever its own kind and shop.
		ledger.add(s.net, ledgerKey(b.account.number, b.account.currency, expense(s.credit), s.credit.balance.shop()))
		ledger.add(-s.net, ledgerKey(b.account.number, b.account.currency, charged, b.shop()))
		if s.by != nil && s.credit.tax != 0 && s.line.tax != 0 && b.account.tax == taxPerShipment {
			ledger.add(s.tax, ledgerKey(b.account.number, b.account.currency, "tax", ""))
			ledger.add(-s.tax, ledgerKey(b.account.number, b.account.currency, "tax", b.shop()))
		}
	}
	// The lines of an invoice that does not add up are costs as usual. Only the unexplained amount is held.
	for _, o := range t.invoices {
		to := "fees"
		if o.invoice.heldAsWhole() {
			to = "held"
		}
		post(o.invoice.account, "", to, "payable", o.invoice.misstated)
	}
	for _, f := range t.faults {
		to := "held"
		if f.action() == "write-off" {
			to = "write_offs"
		} else if f.held() == 0 {
			continue
		}
		b := f.line.balance
		post(b.account, b.shop(), to, expense(f.line), f.net)
		if to == "held" {
			post(b.account, b.shop(), to, "tax", f.tax)
		}
	}
	for _, f := range t.awaited {
		// A decision that was made after the refund became overdue also applies to earlier days.
		if f.held() == 0 {
			continue
		}
		b := f.line.balance
		post(b.account, b.shop(), "receivable", expense(f.line), f.net)
		post(b.account, b.shop(), "receivable", "tax", f.tax)
	}
	for _, b := range t.accrued {
		post(b.account, b.shop(), "freight", "accrued", b.cents)
	}
	for _, p := range w.payments {
		to := "cash"
		if p.difference {
			to = "differences"
		}
		if !p.reversed && p.date <= asOf {
			post(p.invoice.account, "", "payable", to, p.cents)
		}
	}
	return ledger
}

func owedTo(a account) string {
	if a.prepaid {
		return "prepaid"
	}
	return "payable"
}

// expense is the ledger account of a line's kind.
func expense(l *line) string {
	switch {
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
