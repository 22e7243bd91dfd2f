package mutants_test

// mutant is one planted bug.
type mutant struct {
	name string

	// file is relative to the module; each edit's old text must stand in it exactly once.
	file  string
	edits []edit

	// pkg and red are the test that must fail: the narrowest that has to know.
	pkg, red string

	why string
}

type edit struct{ old, new string }

// one is the usual mutant's single edit.
func one(before, after string) []edit { return []edit{{before, after}} }

// table is grouped by the step of an intent's life that is broken.
var table = []mutant{
	// Stop.
	{
		"a stop does not wait for orders that are committing", "outbox/stop/stop.go",
		one(`pg_advisory_xact_lock(43,`, `pg_advisory_xact_lock(44,`),
		"./test/parcels", "TestAStopCancelsAnOrderThatCommitsMeanwhile",
		"a parcel that arrives during a stop is bought and shipped",
	},
	{
		"a stop voids the return of a parcel that has left", "outbox/stop/stop.go",
		one(`AND discarded IS NULL AND voided_at IS NULL AND`, `AND false AND`),
		"./app/httpapi", "TestStoppingAShopsOrder/KeepsAReturnWhileTheCustomerMayHaveTheParcel",
		"the customer cannot send the parcel back",
	},

	// Accept.
	{
		"job outside of the transaction", "outbox/accept/accept.go",
		one(`jobs.InsertParams(ctx, tx, s.cfg.River, purchases); err`,
			`s.cfg.Txn.InTx(ctx, "job", func(ctx context.Context, tx pgx.Tx) error { return jobs.InsertParams(ctx, tx, s.cfg.River, purchases) }); err`),
		"./outbox", "TestLostCommit/AcceptWithoutPatience/Applied",
		"a job without an intent, or an intent without a job",
	},
	{
		"answer before COMMIT", "outbox/accept/accept.go",
		[]edit{
			{`	err = s.cfg.Txn.ForBatches().InTx(ctx, "accept", func(`, `	early := make(chan error, 2)
	go func() { early <- s.cfg.Txn.ForBatches().InTx(ctx, "accept", func(`},
			{`		answers, conflicts, err = s.acceptIn(ctx, tx, orders)
		return err
	})
	if err == nil {
		s.cfg.Metrics.FirstSentConflicts.Add(float64(conflicts))
	}
	return answers, err
`, `		if answers, conflicts, err = s.acceptIn(ctx, tx, orders); err == nil && conflicts == 0 {
			early <- nil
		}
		return err
	}) }()
	err = <-early
	return answers, err
`},
		},
		"./outbox", "TestLostCommit/AcceptWithoutPatience/NotApplied",
		"an answer given must stay true after any crash",
	},
	{
		"an unknown COMMIT is called a refusal", "outbox/accept/accept.go",
		one(`	case errors.Is(err, groupcommit.ErrFull):`,
			`	case errors.Is(err, groupcommit.ErrFull), errors.Is(err, problem.ErrUnavailable):`),
		"./outbox", "TestLostCommit/AcceptWithoutPatience/Applied",
		`"nothing was stored, safe to retry" is not known after a COMMIT whose reply was lost`,
	},
	{
		"a lost COMMIT is not run again", "outbox/internal/txn/errors.go",
		one(`return marked || durable.IsConnectionError(err) ||`, `return (marked || durable.IsConnectionError(err)) && pgconn.SafeToRetry(err) ||`),
		"./outbox", "TestLostCommit/Accept/Applied",
		"the driver knows what it sent, not what the server did",
	},
	{
		"a refusal keeps the key", "outbox/accept/insert.go",
		one(`&keyed[i]; !accepted[o.intentID] {`, `&keyed[i]; false {`),
		"./outbox", "TestAccept/AnotherKeyForTheParcelIsRefusedAndLeavesNothing",
		"a refusal has no effect",
	},
	{
		"parcels are locked in any order", "outbox/accept/insert.go",
		one(`pieces DESC, reference COLLATE "C"`, `pieces DESC`),
		"./outbox/accept", "TestParcelsAreLockedInOneOrder",
		"two batches that hold each other's next parcel deadlock",
	},
	{
		"no unique parcel", "migrations/0002_create_outbox.sql",
		[]edit{
			{`    CONSTRAINT label_intents_parcel UNIQUE (order_id, parcel_no, label_version),
`, ``},
			{`    CONSTRAINT label_intents_reference UNIQUE (reference),
`, ``}, // made of the parcel, so that it would be enough
		},
		"./outbox", "TestAcceptConcurrently/SixtyFourKeysForOneParcelAreOneIntent",
		"a check before an insert is no constraint",
	},
	{
		"no unique key", "migrations/0002_create_outbox.sql",
		one(`    CONSTRAINT label_intents_caller_key UNIQUE (caller_id, idem_key),
`, ``),
		"./outbox", "TestLateRepeatForAnotherParcel",
		"a purged key must never buy a second label",
	},
	{
		"answers of a batch are mixed up", "internal/groupcommit/batcher.go",
		one(`value: values[i]`, `value: values[len(batch)-1-i]`),
		"./internal/groupcommit", "TestBatcher/QueuedItemsShareOneFlushAndGetTheirOwnResult",
		"whoever shares a transaction must not get another caller's answer",
	},

	// Fingerprints and replays.
	{
		"late repeat without a look at the body", "outbox/accept/replay.go",
		one(`	case !sameBody:
`, `	case !sameBody && s.keyPresent:
`),
		"./outbox", "TestLateRepeat/PurchasedGetsTheSameBytesAndBuysNothing",
		"the fingerprint counts on every path",
	},
	{
		"another caller gets the answer", "outbox/accept/replay.go",
		one(`	case !sameCaller:
`, `	case !sameCaller && !sameBody:
`),
		"./outbox", "TestAccept/AnotherKeyForTheParcelIsRefusedAndLeavesNothing",
		"nothing crosses callers",
	},
	{
		"reads forget the caller", "outbox/query/reader.go",
		one(`.caller_id || '' = $1`, `.caller_id || $1 <> ''`),
		"./outbox", "TestReadsAreTheCallersOwn",
		"nothing crosses callers",
	},
	{
		"the fingerprint forgets a member", "order/fingerprint.go",
		one(`		LabelFormat:  string(r.format()),
`, `		LabelFormat:  string(defaultLabelFormat),
`),
		"./order", "TestFingerprintSeesEveryMember",
		"another body would get the first one's answer",
	},
	{
		"a started key is purged", "outbox/maintenance/keys.go",
		one(`WHERE state = 'completed' AND expires_at >= $2 AND expires_at < now()`,
			`WHERE coalesce(expires_at, created_at + interval '1 day') BETWEEN $2 AND now()`),
		"./outbox", "TestSweepKeys/NeverAStartedKeyHoweverOld",
		"its intent may still buy",
	},

	// Claim and call.
	{
		"a live lease is ignored", "outbox/internal/intent/lease.go",
		one(`OR (k.locked_until IS NULL OR k.locked_until <= clock_timestamp())`, `OR true`),
		"./outbox", "TestOneLeaseAtATime",
		"two attempts would call at once",
	},
	{
		"a claim that is run again takes a lease that others have had", "outbox/internal/intent/lease.go",
		one(`AND t.call_token IS DISTINCT FROM t.lease_token`, ``),
		"./outbox", "TestAClaimRunAgainAfterOthersHasNoCallOnRecord",
		"its call would stand on record as one that was waited out",
	},
	{
		"leases by the process's clock", "outbox/internal/intent/lease.go",
		one(`ELSE clock_timestamp() + make_interval(secs => t.lease)`,
			"ELSE to_timestamp(` + fmt.Sprint(s.cfg.Now().Unix()) + `) + make_interval(secs => t.lease)"),
		"./outbox", "TestLeasesAreMeasuredByTheDatabase",
		"a process whose clock is slow would hold a lease that nobody respects",
	},
	{
		"the call is not on record before it is sent", "outbox/internal/intent/claim.go",
		one(`openCall(c, row.LeaseEnd)`, `withoutCall(c)`),
		"./outbox", "TestTakeover/Blind/Charged=yes",
		"a process that dies in the call would leave no doubt behind",
	},
	{
		"the lease's end is not looked at before the send", "outbox/purchase/attempt.go",
		one(`	case a.timeLeft() < a.timeout:`, `	case a.timeLeft() < -1<<62:`),
		"./outbox", "TestCallIsNotBegunWithoutRoomInTheLease",
		"the call would outlive its lease",
	},
	{
		"the key's age is not looked at before the send", "outbox/purchase/attempt.go",
		one(`	case a.keyExpired():`, `	case false:`),
		"./outbox", "TestAKeyIsNotTrustedLateInALongLease",
		"the carrier would have forgotten the key that makes the call a repeat",
	},
	{
		"every lease is as long as the last", "outbox/internal/intent/lease.go",
		one(`* (1 + least(i.unbegun,`, `* (1 + 0 * least(i.unbegun,`),
		"./outbox", "TestCallIsNotBegunWithoutRoomInTheLease",
		"a slow machine would claim for ever, and never call",
	},
	{
		"two callers' equal keys are one at the carrier", "outbox/query/reference.go",
		one(`FormatKey(n.qualify(caller)+":"+key`, `FormatKey(n.qualify("")+":"+key`),
		"./outbox", "TestAccept/EqualKeysOfTwoCallersAreTwoIntents",
		"the second caller would get the first one's label",
	},
	{
		"net/http may send the order again", "carrier/internal/carrierhttp/send.go",
		[]edit{
			{`	req.GetBody = nil
`, `	req.GetBody = func() (io.ReadCloser, error) { return newSealedBody(body), nil }
`},
			{`	"net/http"
`, `	"io"
	"net/http"
`},
		},
		"./carrier/sim", "TestConformance/keyed/DyingConnectionIsNotTriedAgain",
		"a POST with an Idempotency-Key is repeated when a reused connection dies",
	},
	{
		"redirects are followed", "carrier/internal/carrierhttp/client.go",
		one(`		CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse },
`, ``),
		"./carrier/sim", "TestConformance/keyed/RedirectTakesNothingElsewhere",
		"a 307 posts order and secret to another host",
	},
	{
		"what was prepared is bought before its id is stored", "outbox/internal/intent/record.go",
		one(`nullif(t.remote_id, '')`, `nullif(t.remote_id, t.remote_id)`),
		"./outbox", "TestTwoSteps/TheIDIsStoredBeforeTheCall",
		"after a lost answer nobody could ask the carrier about this very thing",
	},
	{
		"an old preparation is asked for after a restore", "outbox/purchase/restore.go",
		one(`	c.Order.RemoteID = ""`, ``),
		"./outbox", "TestTwoSteps/AfterARestore/AnOldPreparationIsNotAskedFor",
		"what was bought since is hidden behind what was not",
	},
	{
		"a key is called again after a restore, whatever it was then", "outbox/purchase/restore.go",
		one(` && !machine.ReplaysFailures(caps) && !twoSteps`, ``),
		"./outbox", "TestFailuresThatStayWithTheKey/AfterARestoreAnEarlierKeyIsNotCalledAgain",
		"the carrier may know the order under a later key",
	},
	{
		"another carrier key while a call is open", "outbox/internal/intent/record.go",
		one(`(c.Account.Caps) && c.Before.OpenCalls == 0 && c.Before.Calls > 0`, `(c.Account.Caps) && c.Before.Calls > 0`),
		"./outbox", "TestFailuresThatStayWithTheKey/NoAnswerKeepsTheKey",
		"the carrier cannot know that two keys are one order",
	},
	{
		"a document is fetched from any host", "carrier/internal/carrierhttp/document.go",
		one(`if u.Host != c.base.Host && !slices.Contains(hosts, u.Host) {`, `if u.Host != c.base.Host && !slices.Contains(hosts, u.Host) && u.Host == "" {`),
		"./carrier/internal/carrierhttp", "TestDownload",
		"an answer could send the worker to any address inside the network",
	},

	// What an answer proves.
	{
		"a truncated response is believed", "carrier/internal/carrierhttp/answer.go",
		one(`a.Whole && a.IsJSON() && json.Unmarshal`, `a.IsJSON() && json.Unmarshal`),
		"./carrier/easyship", "TestJudgeRefusals/422HalfSent",
		"what did not come whole may have meant something else",
	},
	{
		"a connector's status is proof", "carrier/internal/protocol/dialect.go",
		one(`proves: statedOutcome`, `proves: simulatorOutcome`),
		"./carrier/internal/protocol", "TestOnlyAStatedOutcomeProvesThatNothingWasSold",
		"a connector may pass on a refusal from a step after the sale",
	},
	{
		"a connector's weaker declaration is ignored", "carrier/internal/protocol/declaration.go",
		one(`cmp.Or(result.Err, c.mismatch(d))`, `cmp.Or(result.Err)`),
		"./carrier/internal/protocol", "TestBrokenPromiseHoldsTheAccount",
		"a connector that no longer honours keys would sell a second label",
	},
	{
		"a lost answer was never sent", "carrier/internal/carrierhttp/send.go",
		one(`if body.Seal() {`, `if body.Seal() || err.(transportError).ended == nil {`),
		"./carrier/sim", "TestConformance/blind/DyingConnectionIsNotTriedAgain",
		"an error is no proof that nothing was bought",
	},
	{
		"a refusal after an unknown is final", "outbox/machine/call.go",
		one(`	if before.OpenCalls == 0 {
		return Conclusion{State: Rejected`, `	if before.OpenCalls >= 0 {
		return Conclusion{State: Rejected`),
		"./outbox", "TestUnknownOutcome/KeyedRefusalAfterAnUnknownWithoutLookupWaitsForAPerson",
		"it says nothing of the earlier call",
	},
	{
		"unknown is filed as failed", "outbox/machine/call.go",
		one(`	case before.Spent()+1 >= policy.MaxCalls:
		return doubt(caps, AttemptsSpent)`, `	case before.Spent()+1 >= policy.MaxCalls:
		return Conclusion{State: Failed, Reason: AttemptsSpent, Follow: Stop}`),
		"./outbox/machine", "TestConcludeCall/unknown,_keyed,_spent",
		"the label may exist",
	},

	// What follows an unknown.
	{
		"blind resend", "outbox/machine/plan.go",
		one(`Plan{Step: ReviewStep, Reason: NothingToAsk}`, `Plan{Step: CallStep, Reason: SameKeyRepeat}`),
		"./outbox", "TestTakeover/Blind/Charged=yes",
		"nobody can tell a repeat from an order",
	},
	{
		"the key's window is for ever", "carrier/carrier.go",
		one(`keyAge < c.Key.Window-c.Key.Margin`, `keyAge >= 0`),
		"./outbox", "TestUnknownOutcome/KeyedPastItsWindowIsNeverCalledAgain",
		"a carrier that has forgotten the key sells again",
	},
	{
		"the quiet period is not waited for", "outbox/machine/lookup.go",
		one(` &&
		p.Now.Sub(p.LastCallUntil) >= lookup.QuietPeriod()`, ``),
		"./outbox", "TestTakeoverWaitsForASleeper",
		"what is under way cannot be found yet",
	},
	{
		"the quiet period without the lag", "carrier/carrier.go",
		one(`return l.Processing + l.Lag`, `return l.Processing`),
		"./outbox/machine", "TestQuietPeriodSeen/a_moment_too_soon",
		"what was bought a moment ago is not shown yet",
	},
	{
		"one empty look-up proves absence", "outbox/machine/lookup.go",
		one(`p.EmptyLookups+1 >= policy.MinLookups && `, ``),
		"./outbox/machine", "TestQuietPeriodSeen/one_look-up_is_not_enough",
		"an index may forget for a moment",
	},
	{
		"a refusal ends a sleeper's call", "outbox/internal/intent/conclusions.go",
		one(`WHEN t.called AND i.open_calls <= 1 THEN`, `WHEN t.called THEN`),
		"./outbox", "TestARefusalDoesNotEndASleepersCall",
		"the sleeper may send after the look-ups",
	},
	{
		"whatever bears the reference is adopted", "outbox/machine/lookup.go",
		one(`		case !matches(ship, ref, label):
			reason = LookupFoundOther
`, ``),
		"./outbox/machine", "TestConcludeLookup/another_weight",
		"references are not unique everywhere",
	},
	{
		"a call without a key is looked up by key", "outbox/machine/plan.go",
		one(` && (p.WithKey || !caps.Lookup.ByKey)`, ``),
		"./outbox", "TestLookupByKey/ACallWithoutAKeyIsNotLookedUp",
		"the carrier would report no such key for a label that it sold",
	},
	{
		"the last missed search allows a purchase", "outbox/machine/search.go",
		one(`c := s.end(SearchesSpent)`, `c := SearchConclusion{Conclusion: Conclusion{State: Pending, Closes: 1}}`),
		"./outbox", "TestSearchMissesNeverAllowAPurchase/Missed",
		"a search proves only presence",
	},
	{
		"a requested void allows a replacement", "outbox/search/state.go",
		one(`return machine.CancellationPending`, `return machine.CancellationConfirmed`),
		"./outbox", "TestSearchReplacesOnlyAfterAConfirmedVoid",
		"the first label may still be live",
	},
	{
		"a match does not outdate a verdict", "outbox/machine/search.go",
		one(`c.Matched = true`, ``),
		"./outbox", "TestOperatorSettlesDuringASearch/AMatchOutdatesTheVerdict",
		"the operator decided before the label was found",
	},

	// Complete, settle, reconcile.
	{
		"completion without the lease token", "outbox/internal/intent/complete.go",
		one(`s.endLeases(ctx, tx, results, ownLease)`, `s.endLeases(ctx, tx, results, anyLease)`),
		"./outbox", "TestLostLease/WritesNothingButEvidence",
		"an attempt that was overtaken would conclude for its successor",
	},
	{
		"label in a second transaction", "outbox/internal/intent/complete.go",
		one(`	if err := s.write(ctx, tx, &w); err != nil {
		return nil, err
	}
`, `	labels := writes{labels: w.labels, documents: w.documents}
	if err := s.cfg.Txn.InTx(ctx, "label", func(ctx context.Context, tx pgx.Tx) error { return s.write(ctx, tx, &labels) }); err != nil {
		return nil, err
	}
	w.labels, w.documents = nil, nil
	if err := s.write(ctx, tx, &w); err != nil {
		return nil, err
	}
`),
		"./outbox", "TestLostCommit/Complete/Applied",
		"a label without its key, or a completed key without its label",
	},
	{
		"a late label overrides a live lease", "outbox/internal/intent/adopt.go",
		one(`s.endLeases(ctx, tx, labels, noLiveLease)`, `s.endLeases(ctx, tx, labels, anyLease)`),
		"./outbox", "TestLateBoughtLeavesAHolderAlone",
		"the holder would conclude an intent that is final",
	},
	{
		"a late label ends the doubt about a later call", "outbox/internal/intent/adopt.go",
		one("OR i.state = 'in_doubt' AND i.open_calls > 0 AND i.call_token <> t.call", "OR false"),
		"./outbox", "TestLostLease/LeavesTheDoubtAboutALaterCall",
		"a second label may have been bought, and only an invoice would show it",
	},
	{
		"sold otherwise than ordered, and bought again", "outbox/machine/plan.go",
		one("case p.OpenCalls == 0 && p.Sold:", "case false:"),
		"./outbox", "TestWhatIsSoldOtherwiseIsNotBoughtAgain",
		"a word that was given before the label was known of would buy a second one",
	},
	{
		"a dismissed label answers for a later call", "outbox/purchase/lookup.go",
		one(`slices.DeleteFunc(slices.Clone(found), a.Before.IsDismissed)`, `slices.Clip(found)`),
		"./outbox", "TestADismissedLabelIsNoAnswer/Overlooked",
		"what that call has bought would be charged, and nobody would know",
	},
	{
		"an adapter's label is modified", "outbox/internal/intent/order.go",
		one(`	return &label
`, `	*sold = label
	return &label
`),
		"./outbox", "TestAdapterResultsAreNotModified/Purchase",
		"an adapter that shares a label between calls would race",
	},
	{
		"an adapter's list is filtered in place", "outbox/purchase/lookup.go",
		one("slices.Clone(found)", "found"),
		"./outbox", "TestAdapterResultsAreNotModified/Lookup",
		"an adapter that caches its results would lose labels",
	},
	{
		"a key is used for ever", "outbox/internal/intent/conclusions.go",
		one("key_generation = i.key_generation + (t.renewed AND i.open_calls <= t.closes)::integer", "key_generation = i.key_generation"),
		"./outbox", "TestAKeyThatIsUsedUp/BoughtTooDear",
		"the label that was dismissed would come back for ever",
	},
	{
		"a key that may have bought is given up", "outbox/settle/dismissed.go",
		one("(c.tracking_no IS NOT NULL OR c.carrier_code =", "(true OR c.carrier_code ="),
		"./outbox", "TestAMismatchThatNobodyHasDealtWith",
		"whoever takes silence for proof would buy a second label",
	},
	{
		"settled while a look-up may decide", "outbox/query/intent.go",
		one(`i.settled_by IS NOT DISTINCT FROM 'person'`, `i.state = 'in_doubt'`),
		"./outbox", "TestSettle/IsRefusedWhileAJobCanDecide",
		"a person's guess would overtake the carrier's response",
	},
	{
		"what was found out about one call decides the next", "outbox/settle/settle.go",
		one(`$3 IN (0, i.attempts)`, `$3::integer >= 0`),
		"./outbox", "TestAVerdictIsOfOneDoubt",
		"not bought, said of the first call, would buy again after the second",
	},
	{
		"a second restore forgets the first", "outbox/recovery/recovery.go",
		one(`UPDATE recoveries SET ended_at = 'infinity'`, `UPDATE recoveries SET ended_at = clock_timestamp()`),
		"./outbox", "TestASecondRestoreForgetsNoFirst",
		"a key that the carrier has forgotten would be trusted",
	},
	{
		"lost jobs are not rung again", "outbox/jobs/orphans.go",
		one(`WHERE expires_at IS NULL AND`, `WHERE expires_at IS NULL AND false AND`),
		"./outbox", "TestRing/EveryUnfinishedIntentGetsALostJobBack",
		"an intent whose job is lost would wait for ever",
	},
	// Cancellation, failover and limits.
	{
		"completion misses a cancellation", "outbox/internal/intent/lease.go",
		one(`if cancelled && r.`, `if false && cancelled && r.`),
		"./outbox", "TestCancel/DuringTheCallVoidsOnlyTheNewLabel",
		"the label would stay paid",
	},
	{
		"cancelled with a call open", "outbox/machine/conclusion.go",
		one(`p.OpenCalls > 0 || p.Sold`, `p.Sold`),
		"./outbox", "TestCancel/AfterALostResponse/Keyed",
		"nobody would learn of the label",
	},
	{
		"failover after an unknown outcome", "outbox/machine/call.go",
		[]edit{
			{` && res.Outcome != carrier.Unknown`, ``},
			{`c.markChoice(before, res)`, `Conclusion{Closes: 1, Evidence: c.Evidence}.drop(ChoiceRefused)`},
		},
		"./outbox", "TestFailover/NotIfUnknown",
		"two carriers could charge",
	},
	{
		"chargeable calls are not counted", "outbox/internal/intent/record.go",
		one(`writtenOff = 1`, `writtenOff = 0`),
		"./outbox", "TestChargeableCallsAreCapped/Timeouts",
		"an unreliable lookup would allow 50 charges",
	},

	// Choices.
	{
		"choice: a move while a call is open", "outbox/machine/choice.go",
		[]edit{
			{`p.State == Pending && p.OpenCalls == 0 &&`, `p.State == Pending &&`},
			{`Move: true,`, `Move: true, Closes: AllCalls,`},
		},
		"./outbox", "TestFailover/NotWhileACallIsOpen",
		"two carriers could charge",
	},
	{
		"choice: no return to an earlier one", "outbox/machine/choice.go",
		one(`from == to ||`, `from >= to ||`),
		"./outbox", "TestQueuedOrderReturnsToAResumedAccount",
		"a short pause would leave the order with the dearer choice",
	},
	{
		"choice: a return reuses the carrier key", "outbox/internal/intent/conclusions.go",
		one(`key_generation = key_generation + 1, `, ``),
		"./outbox", "TestOrderReturnsAfterTheAlternativeRefuses",
		"the carrier could replay an earlier response, and a late label would pass for the current call's",
	},
	{
		"choice: a return renews the call budget", "outbox/internal/failover/choices.go",
		one(`next.Current = spent, to`, `next.Current = 0, to`),
		"./outbox", "TestEachChoiceHasOneCallBudget",
		"an order could alternate between two failing choices for ever",
	},
	{
		"choice: a refusal leaves it eligible", "outbox/machine/choice.go",
		one(`return c.drop(ChoiceRefused)`, `return c.drop("")`),
		"./outbox", "TestRefusedChoiceIsNotTriedAgain",
		"the same refusal would be requested again and again",
	},
	{
		"choice: a move to a held account", "outbox/purchase/failover.go",
		one(`return all.Current, false`, `return route[len(route)-1], false`),
		"./outbox", "TestOrderNeverMovesToAHeldAccount/sim",
		"the order would leave its preferred choice for one that cannot sell either",
	},
	{
		"choice: a late label is adopted at another one", "outbox/internal/intent/adopt.go",
		one(`::integer <> t.choice`, `::integer <> t.choice AND false`),
		"./outbox", "TestLateLabelIsAdoptedOnlyAtItsChoice/Moved",
		"the intent would name one carrier and its label another",
	},

	// Positions.
	{
		"position: it passes an open transaction", "internal/position/horizon.go",
		one(`next.writers[id], settled = since, earlier(settled, since)`, `next.writers[id] = since`),
		"./internal/position", "TestPositionWaitsForAnOpenWriter",
		"Kafka would get a parcel's events out of order, and a limit would miss a call in flight",
	},
	{
		"position: no scan follows the first", "internal/position/tracker.go",
		one(`due := !t.now().Before(t.scanAt)`, `due := t.scanAt.IsZero()`),
		"./app/worker/riverpatch", "TestFetchesKeepTheirOrderBehindDeadJobs",
		"a retried job would never be fetched",
	},
	{
		"position: a limit ignores a step of the clock", "outbox/internal/dispatch/session.go",
		one(`d.queueLoad(batch, accounts, corrected, s.accounts)`, `_ = corrected`),
		"./outbox", "TestSpendLimitIsExactAfterTheClockIsSetBack",
		"an account would spend more than its limit",
	},
	{
		"position: parking an old order does not move it back", "outbox/internal/dispatch/session.go",
		one(`s.d.rewind(t)`, `_ = t`),
		"./outbox", "TestOrderOfServiceUnderASnapshot",
		"newer orders would go first",
	},
	{
		"jobs: the edit of the fetch's join matches nothing", "app/worker/riverpatch/plans.go",
		one(`joinByKey("locked_jobs.id")`, `joinByKey("locked.id")`),
		"./app/worker/riverpatch", "TestNoFetchReadsTheBacklog/Empty",
		"after an upgrade of River, each fetch could read the whole backlog",
	},
	{
		"jobs: the edit of the unchanged jobs' join matches nothing", "app/worker/riverpatch/plans.go",
		one(`joinByKey("not_updated.id")`, `joinByKey("unchanged.id")`),
		"./app/worker/riverpatch", "TestNoFetchReadsTheBacklog/Empty",
		"after an upgrade of River, each result could read the whole backlog",
	},
	{
		"jobs: an edit that matches nothing is ignored", "internal/jobqueue/edit.go",
		one(`n != 1`, `n > 1`),
		"./internal/jobqueue", "TestAnEditMustMatchExactlyOnce",
		"an upgrade of River would silently undo the edit",
	},
	{
		"jobs: the scheduler keeps River's plan", "app/worker/riverpatch/plans.go",
		one(`joinByKey("job_updates.id"),`, ``),
		"./app/worker/riverpatch", "TestSchedulingIsLinear/AnalysedEmpty",
		"no retry would run for minutes after an outage",
	},
	{
		"jobs: no poll follows a postponed job", "app/worker/riverpatch/driver.go",
		one(`defer e.watcher.stir()`, ``),
		"./app/worker/riverpatch", "TestAPollFollowsAPostponedJob",
		"a job that snoozes briefly would wait for the idle poll",
	},
	{
		"position: the slack is ignored", "internal/position/tracker.go",
		[]edit{{`settled = settled.Add(-t.queue.Slack)`, ``}, {`earliest.Add(-t.queue.Slack)`, `earliest`}},
		"./internal/position", "TestPositionsAllowForSlack",
		"during a backup, workers would not see the orders that another worker has just parked",
	},
	{
		"jobs: a new job is dated with the start of its transaction", "outbox/jobs/insert.go",
		one(`datingTx{tx}`, `tx`),
		"./outbox", "TestOrderWhoseTransactionWaitedIsFoundAtOnce",
		"during a backup, an order whose transaction waited would be hidden until the next scan",
	},

	// Spend reservations.
	{
		"reservation: calls in flight are not counted", "outbox/internal/dispatch/state.go",
		one(`THEN (SELECT coalesce(sum(r.cents)`, `THEN 0 * (SELECT coalesce(sum(r.cents)`),
		"./outbox", "TestCallsInFlightCountTowardsTheLimit",
		"one batch could spend many times the limit",
	},
	{
		"reservation: freed although its call is open", "outbox/internal/dispatch/writes.go",
		one("` AND NOT `+accountstate.UnresolvedSQL", "` AND NOT (false AND `+accountstate.UnresolvedSQL+`)`"),
		"./outbox", "TestCallsInDoubtCountTowardsTheLimit",
		"charges with lost responses would not count",
	},
	{
		"reservation: a dead worker's is kept", "outbox/internal/dispatch/writes.go",
		one("queueSettle(batch, `r.intent_id = ANY (ARRAY(", "queueSettle(batch, `false AND r.intent_id = ANY (ARRAY("),
		"./outbox", "TestDeadWorkerStrandsNoReservation",
		"each crash would lower the limit permanently",
	},
	{
		"reservation: not counted within a round", "outbox/internal/dispatch/policy/account.go",
		one(`a.Reserved += g.Reservation.InFlight`, ``),
		"./outbox/internal/dispatch/policy", "TestSpendLimitIsExceededByLessThanOneLabel",
		"one round could release a whole batch",
	},

	// The request limit.
	{
		"request limit: no room for late requests", "outbox/internal/dispatch/policy/rate.go",
		one(`period = 61 * time.Second`, `period = 60 * time.Second`),
		"./outbox/internal/dispatch/policy", "TestNoMinuteExceedsTheLimit",
		"a late request and a punctual one would crowd the carrier's window",
	},
	{
		"request limit: follow-up requests are not counted", "outbox/internal/dispatch/policy/rate.go",
		one(`a.LastRequest = slot
`, ``),
		"./outbox/internal/dispatch/policy", "TestNoMinuteExceedsTheLimit",
		"a two-step purchase would use twice its share",
	},
	{
		"request limit: slots are not stored", "outbox/internal/dispatch/state.go",
		one(`case s.RequestsPerMinute == 0 || s.LastRequest.IsZero() ||`, `case true ||`),
		"./outbox", "TestRequestLimitCountsEveryRequest",
		"every transaction would find the schedule empty",
	},
	{
		"request limit: a slot never expires", "outbox/internal/dispatch/permit.go",
		one(` && now().Sub(c.slot) <= policy.Tolerance`, ``),
		"./outbox", "TestStalledWorkerNeedsANewSlot",
		"workers that resume after a stall would all send at once",
	},
	{
		"request limit: quotes take every slot", "outbox/internal/dispatch/policy/rate.go",
		one(`quoteEvery*a.Spacing(), now)`, `a.Spacing(), now)`),
		"./outbox/internal/dispatch/policy", "TestQuotesAndOrdersShareTheLimit",
		"one client asking for rates would stop all purchases",
	},
	{
		"request limit: downloads use up the turns of purchases", "outbox/internal/dispatch/policy/release.go",
		one(`t = &a.SideTurns`, `t = &a.Turns`),
		"./outbox/internal/dispatch/policy", "TestNothingStarves",
		"a class or a caller could starve",
	},

	// After buying.
	{
		"a reprint does not wait for the version before", "outbox/accept/reprint.go",
		one(`err == nil && !allowed`, `err == nil && allowed && !allowed`),
		"./app/httpapi", "TestReprint/WaitsForTheEndOfTheVersionBefore",
		"both versions could be bought for one box",
	},
	{
		"the label before is voided when the next is ordered", "outbox/accept/accept.go",
		[]edit{
			{`	if err := deleteUnusedKeys(ctx, tx, keyed, accepted); err != nil {
		return nil, err
	}
`, `	if err := deleteUnusedKeys(ctx, tx, keyed, accepted); err != nil {
		return nil, err
	}
	var early void.Reprints
	for _, o := range keyed {
		early.Add(&query.Label{IntentID: o.intentID, Parcel: o.Parcel})
	}
	batch := &pgx.Batch{}
	early.Queue(batch)
	if err := tx.SendBatch(ctx, batch).Close(); err != nil {
		return nil, err
	}
	if err := jobs.Insert(ctx, tx, s.cfg.River, early.Jobs); err != nil {
		return nil, err
	}
`},
			{`	"waybill/outbox/internal/txn"
`, `	"waybill/outbox/query"
	"waybill/outbox/internal/txn"
	"waybill/outbox/void"
`},
		},
		"./outbox", "TestReprintVoidsThePreviousLabel/OnceItIsBoughtAndNeverBefore",
		"a parcel whose next label is refused would have none",
	},
	{
		"the label before is voided in a second transaction", "outbox/internal/intent/complete.go",
		one(`	if err := s.write(ctx, tx, &w); err != nil {
		return nil, err
	}
`, `	replaced := writes{reprints: w.reprints}
	w.reprints = writes{}.reprints
	if err := s.write(ctx, tx, &w); err != nil {
		return nil, err
	}
	go func() {
		_ = s.cfg.Txn.InTx(context.WithoutCancel(ctx), "replace", func(ctx context.Context, tx pgx.Tx) error { return s.write(ctx, tx, &replaced) })
	}()
`),
		"./outbox", "TestReprintVoidsThePreviousLabel/InOneTransaction",
		"a process that dies between the two would leave both labels live",
	},
	{
		"a carrier key leaves out the installation's name", "outbox/query/reference.go",
		one(`carrier.FormatKey(n.qualify(caller)+":"+key`, `carrier.FormatKey(caller+":"+key`),
		"./outbox/query", "TestNamesNeverChange",
		"a carrier would replay another installation's label",
	},
	{
		"an order buys without asking after a restart", "outbox/machine/plan.go",
		one(`case p.OpenCalls == 0 && p.Unasked:`, `case false:`),
		"./outbox", "TestACarrierRevealsARestoreThatNobodyHasNoticed",
		"a restore in place would buy every lost order again",
	},
	{
		"an order is withdrawn without asking after a restart", "outbox/internal/intent/row.go",
		one(` && !r.Recovery.Unasked()`, ``),
		"./outbox", "TestAnOrderAsksBeforeItEndsWithoutALabel",
		"a cancelled order's lost label would stay live",
	},
	{
		"a failed question counts as asked", "outbox/machine/question.go",
		one(`c.State.Final() || failure != nil && !c.Unbegun`, `c.State.Final()`),
		"./outbox", "TestAnOrderThatWasNotBoughtRepeatsItsFailedQuestion",
		"a carrier that is down just after a restore would sell every lost label again",
	},
	{
		"a miss counts under another secret", "outbox/purchase/credentials.go",
		one(`c.Before.Unproved = shown != true`, `c.Before.Unproved = shown != true && false`),
		"./outbox", "TestAnotherCustomersSecretProvesNothing",
		"each of two customers would be charged",
	},
	{
		"the lookups span only the quiet period", "outbox/machine/policy.go",
		one(`p.MinLookups-2`, `p.MinLookups-1`),
		"./outbox/machine", "TestQuietPeriodOverAJumpOfTheClock",
		"a forward step of the clock would shorten it",
	},
	{
		"a void has the key of a purchase", "outbox/query/reference.go",
		one(`"carrier::void:" + n.qualify(caller) + ":" + key`, `"carrier:" + n.qualify(caller) + ":" + key + ":void"`),
		"./outbox", "TestVoid/HasAKeyOfItsOwn",
		"callers choose their keys, and may have ordered under this one",
	},
	{
		"a settlement's key is another's", "outbox/settle/key.go",
		one(`case !sameRequest:`, `case false:`),
		"./app/httpapi", "TestSettle/AnotherBodyOrIntentUnderTheKeyIsRefused",
		"another decision would be told that it was carried out",
	},
	{
		"a void without an answer is a void", "outbox/void/voider.go",
		one(`	case carrier.Voided:`, `	case carrier.Voided, carrier.VoidUnknown:`),
		"./outbox", "TestVoid/IsAskedAgainUntilTheCarrierSaysWhatBecameOfIt",
		"the label would be charged for and believed to be void",
	},
	{
		"a refused void is asked for again", "outbox/void/void.go",
		one(`l.VoidState == None || `, `l.VoidState == None || l.VoidState == Refused || `),
		"./outbox", "TestVoid/TellsWhyItIsRefusedAndStaysSo",
		"a repeat of a DELETE would have another effect than the first",
	},
	{
		"the tracking number is the only match", "reconcile/match.go",
		[]edit{
			{`return labels[i].Account != c.Account })`, `return labels[i].Account == "" })`},
			{`	candidates = r.within(labels, candidates, c.Date(), invoice.Date(r.LateBy())) //nolint:gosec // G115: at most some years.
`, ``},
		},
		"./reconcile", "TestJudge/NumberUsedAgainYearsLater",
		"carriers use numbers again",
	},
	{
		"a label that was learned late counts as already summed", "reconcile/evaluate/waiting.go",
		one(`unbilled_before AND call_id <= @last_call AND`, `unbilled_before AND`),
		"./reconcile/evaluate", "TestNightsInTinyRangesEqualFull",
		"the accrual would lack a recovered label",
	},
	{
		"an unfinished night's results are visible", "reconcile/internal/record/record.go",
		one("`(r.added_by > ` + run + `) IS NOT TRUE AND (", "`("),
		"./reconcile/evaluate", "TestAnInterruptedNightChangesNothing",
		"a close or a claim would mix two nights",
	},
	{
		"amounts without a quote escape their invoice's limit", "reconcile/ground.go",
		one(`p.routine = max(p.amount, 0)`, `p.routine = 0`),
		"./test/books", "TestHostileInvoices",
		"a clean night would approve any sum of small charges",
	},
	{
		"a void releases an overcharge", "reconcile/void.go",
		one(`return p.finding.Kind == VoidCreditMissing && `, `return false && `),
		"./test/books", "TestHostileInvoices",
		"the invoice is due before the refund is",
	},
	// Callers.
	{
		"the client takes an answer that it cannot read for a refusal", "client/errors.go",
		one(`return meaning{class: ErrAgain, passes: passes}`, `return meaning{class: ErrRefused, passes: passes}`),
		"./client", "TestDeadline",
		"its caller would order the next version of a label that is bought",
	},
	{
		"the client forgets a doubt when nobody answers any more", "client/repeat.go",
		one(`last.IntentID == "" || `, `last != nil || `),
		"./client", "TestDoubt/IsNotForgotten",
		"its caller would not know that the parcel must not be ordered in another way",
	},

	// Events.
	{
		"nobody hears of an intent that is left to a person", "outbox/internal/intent/record.go",
		one(`return p.review.Publish(ctx, tx, s.cfg.River)`, `return nil`),
		"./outbox", "TestEveryEndIsAnnounced/LeftToAPersonByWhoeverTookOver",
		"every end has its event, whichever transaction makes it",
	},
	{
		"a doubt that is looked up is announced", "outbox/internal/intent/write.go",
		one(`.Final() || c.SettledBy == machine.SettledByPerson`, `.Final() || c.SettledBy != ""`),
		"./outbox", "TestEveryEndIsAnnounced/ADoubtThatIsLookedUpIsNoEnd",
		"it ends by itself, and receivers would act on it",
	},
	{
		"an endpoint's address is not judged when it is dialled", "webhook/post.go",
		one(`, Control: newGuard(allowed)`, ``),
		"./webhook", "TestANameThatLeadsHomeIsNotCalled",
		"a name can lead to another address each time",
	},
	{
		"an endpoint's redirect is followed", "webhook/post.go",
		one(`return http.ErrUseLastResponse`, `return nil`),
		"./webhook", "TestSendAgain/AfterRedirect",
		"the event would go to whom nobody has named",
	},
	{
		"an endpoint that hangs takes one worker after the other", "webhook/courier.go",
		one(`idle, c.running = !c.running, true`, `idle, c.running = true, true`),
		"./webhook", "TestAJobThatArrivesDuringTheLastStepIsNotForgotten",
		"a dead receiver holds up no other",
	},
	{
		"what comes while an endpoint is sent to is forgotten", "webhook/courier.go",
		one(`c.running = len(c.woken) > 0`, `c.running = false`),
		"./webhook", "TestAJobThatArrivesDuringTheLastStepIsNotForgotten",
		"whoever is at it was to look again",
	},
	{
		"an event is sent again while somebody is at it", "webhook/due.go",
		one(`SET next_at = clock_timestamp() + make_interval(secs => $2)`, `SET next_at = now() + make_interval(secs => 0 * $2)`),
		"./webhook", "TestSendAgain/WhenItIsNotWrittenDownWhatBecameOfIt",
		"two workers would send everything twice",
	},
	{
		"a probe takes the oldest event", "webhook/health.go",
		one(`return h.fresh().allowance <= 0 || now.Before(h.recoversUntil)`, `return now.Before(h.recoversUntil)`),
		"./webhook", "TestOtherEventsArriveWithinOneRest/600_get_422",
		"a few refused events would block all others",
	},
	{
		"a probe is chosen only among the oldest events", "webhook/choose.go",
		one("` DESC LIMIT $2))", "` LIMIT $2))"),
		"./webhook", "TestAProbeIsChosenFromBothEndsOfALongBacklog/Newest",
		"a long run of refused events would hide the new ones",
	},
	{
		"a probe is chosen only among the newest events", "webhook/choose.go",
		one("` LIMIT $2) UNION", "` DESC LIMIT $2) UNION"),
		"./webhook", "TestAProbeIsChosenFromBothEndsOfALongBacklog/Oldest",
		"a long run of refused events would hide the earlier ones",
	},
	{
		"a request that hangs keeps its place", "webhook/health.go",
		one(`++; !h.straggles(t, now) {`, `++; !h.straggles(t, now) || true {`),
		"./webhook", "TestAReceiverGetsAllThatItAcceptsAndNoFloodWhileItIsDown",
		"a few such events would delay all others",
	},
	{
		"retries wait for the new events", "webhook/courier.go",
		one(`w := wanted{places: free}`, `w := wanted{places: [lanes]int{free[newEvents], min(free[retries], max(free[newEvents]-16, 0))}}`),
		"./webhook", "TestAFailedEventIsRetriedDuringALongBacklog",
		"they would wait as long as the backlog lasts",
	},
	{
		"a receiver that is down gets every new event", "webhook/places.go",
		one(`max(p.allowance-n, min(p.allowance-1, 0))`, `max(p.allowance, n)`),
		"./webhook", "TestAReceiverThatIsDownGetsOnlyProbes/503",
		"it would be flooded",
	},

	// Labels that cannot be stored.
	{
		"a refused label counts as a sale", "outbox/purchase/unstored.go",
		one(`= policy.NeedsReview, codeNotStored`, `= policy.Sold, codeNotStored`),
		"./outbox", "TestRefusedLabelsUseTheDoubtBudget/TheLabelIsRefused",
		"a blind account would buy its whole backlog and lose it",
	},
	{
		"a waiting label loses its permit", "outbox/purchase/unstored.go",
		one(`defer a.pass.Permit.Hold(ctx, ticketKey(&a.Lease.IntentID))()`, `a.pass.Permit.Hold(ctx, ticketKey(&a.Lease.IntentID))()`),
		"./outbox", "TestALabelThatWaitsToBeStoredKeepsItsPlaceInFlight/MissingPrivilege",
		"more labels would be bought after every lease",
	},

	// Restores and upgrades.
	{
		"a recovery looks up no later version", "outbox/recovery/plan.go",
		one(`versionsAhead = 3`, `versionsAhead = 0`),
		"./outbox", "TestRestoreAtAnyPoint",
		"a version that had failed would be bought beside its replacement",
	},
	{
		"a lost call is looked up at one choice only", "outbox/purchase/restore.go",
		one(`c.Before.Elsewhere = len(elsewhere) > 0`, `c.Before.Elsewhere = len(elsewhere) < 0`),
		"./outbox", "TestRestoreAtAnyPoint",
		"an order that had failed over would be bought again",
	},
	{
		"a reprint voids across a missing version", "outbox/void/void.go",
		one(`), false)`, `), false) AND false`),
		"./outbox", "TestRecoveryOfVersions/AMissingVersionKeepsTheOneBeforeIt",
		"a label that is on a parcel would be voided",
	},
	{
		"a worker ignores unknown fields", "outbox/internal/intent/order.go",
		one(`json.RejectUnknownMembers(true)`, `json.RejectUnknownMembers(false)`),
		"./outbox", "TestThisWorkerRefusesALaterOrder/Field",
		"a later release's option would be dropped",
	},

	// Outages.
	{
		"probes that fail at random cause a trial each", "outbox/internal/dispatch/policy/backoff.go",
		one(`a.SkipBackoff || !a.ProbeUsed`, `true`),
		"./outbox/internal/dispatch/policy", "TestProbesThatFailAtRandomStayWithinTheBudget",
		"each trial may need review",
	},
	{
		"a refusal ends an outage", "outbox/internal/dispatch/policy/health.go",
		one(`case v == Sold:`, `case v == Sold, v == Refused:`),
		"./outbox/internal/dispatch/policy", "TestTransitions",
		"a bad address would release every last call",
	},
	{
		"earlier sales widen a blind account's window", "outbox/internal/dispatch/policy/window.go",
		one(`backlog || a.Earned < float64(a.InFlight)`, `backlog || true`),
		"./outbox/internal/dispatch/policy", "TestAHangingBlindCarrierGetsLittleMoreThanWasInFlight",
		"an outage would leave hundreds of reviews",
	},
	{
		"one sale lets many purchases go uncounted", "outbox/internal/dispatch/credit.go",
		one(`c.earned = c.earned[:last]`, ``),
		"./outbox", "TestABusyBlindAccountReplacesOnlyItsSales",
		"a busy blind account would have no window",
	},
	{
		"a released order is sent into an outage", "outbox/internal/dispatch/session.go",
		one(`(a.Tripped(a.now) || a.Doubt > 0)`, `false`),
		"./outbox", "TestAReleasedOrderIsNotSentOnceItsAccountIsDown",
		"a whole wave may have been released",
	},
	{
		"an outage uses attempts", "outbox/machine/blame.go",
		one(`p.sinceFirstCall() < outagePatience`, `false`),
		"./outbox/machine", "TestBlame/FailuresInAnOutage",
		"the orders that test an account would fail",
	},
	{
		"a partial outage rejects orders", "outbox/purchase/blame.go",
		one(` && a.pass.Permit.Degraded`, ` && false`),
		"./outbox", "TestASaleDuringAPartialOutageRejectsNoOrder",
		"one lucky sale would blame a valid order",
	},
	{
		"a partial outage uses last calls", "outbox/internal/dispatch/policy/account.go",
		one(`trialsOnly == "" && a.Degraded(now)`, `false`),
		"./test/outage", "TestOutageAtEveryAccount/usps_most-purchases-503_20m_steady",
		"valid orders would fail",
	},
	{
		"an earlier sale rules out an outage", "outbox/internal/dispatch/record.go",
		one(`a.SaleBegan.After(since) && `, ``),
		"./outbox", "TestRepeatedRefusalEndsTheIntent",
		"the first orders of an outage would be rejected",
	},
	{
		"an order fails although a response claimed a sale", "outbox/machine/lookup.go",
		one(`case p.Unreadable || p.Sold:`, `case p.Sold:`),
		"./outbox/machine", "TestConcludeEmptyLookup",
		"its caller would buy a second label",
	},
	{
		"the ship date moves while a call is open", "outbox/purchase/plan.go",
		one(`case isNew && (payerUnchecked`, `case (payerUnchecked`),
		"./outbox", "TestShipDate/StaysWhileACallIsOpen",
		"the carrier would not recognise the repeat",
	},
	{
		"a new ship date changes the carrier key", "outbox/internal/intent/record.go",
		one(`c.outdatedRemoteID != "" && c.outdatedRemoteID != c.Order.RemoteID`, `c.movedShipDate != ""`),
		"./outbox", "TestShipDate/KeepsTheKeyForARestore",
		"a restored database would buy again under the earlier key",
	},

	// Doubt.
	{
		"a doubt uses no budget", "outbox/purchase/blame.go",
		one(`return policy.NeedsReview`, `return policy.Lost`),
		"./outbox", "TestOverItsDoubtBudgetAnAccountGetsNoOrders",
		"an outage would send every order to manual review",
	},
	{
		"the oldest order is the trial", "outbox/internal/dispatch/policy/trial.go",
		one(`-w.Since.UnixMicro()`, `w.Since.UnixMicro()`),
		"./test/outage", "TestOrdersBehindABadBatchSell",
		"good orders would wait for every bad one",
	},
	{
		"probes ignore the waiting orders", "outbox/internal/dispatch/policy/trial.go",
		one(`if len(subjects) == 0 {`, `if len(subjects) >= 0 {`),
		"./test/outage", "TestABadBatchDoesNotStarvePackers",
		"a batch whose quotes fail would keep the account down",
	},
	{
		"a failing kind keeps its turn", "outbox/internal/dispatch/policy/kinds.go",
		one(`len(orders[t]) >= several`, `false`),
		"./outbox/internal/dispatch/policy", "TestLimitsHoldWhileAServiceFails",
		"it would stop the account again after each sale",
	},
	{
		"one order's repeats count", "outbox/internal/dispatch/policy/kinds.go",
		one(`distinct = 0`, `distinct = 1`),
		"./outbox/internal/dispatch/policy", "TestOneOrdersRepeatsChangeNoState",
		"one bad order would move the others to another carrier",
	},
	{
		"an order's last call is the trial", "outbox/purchase/router.go",
		one(`t.Need, t.Route, trial = policy.LastCall, nil, false`, `trial = false`),
		"./outbox", "TestAnOrdersLastCallIsNotSpentOnATrial/AnotherOrderTestsTheAccount",
		"a short outage would fail the few waiting orders",
	},
	{
		"a spend limit trusts old prices", "outbox/internal/dispatch/policy/window.go",
		one(`a.SpendLimit > 0 && now.Sub(a.PricedAt) > trustLife`, `false`),
		"./outbox/internal/dispatch/policy", "TestPriceRiseDuringABreakCostsAtMostTheInitialWindow",
		"after a price rise, a whole wave would overshoot the limit",
	},
	{
		"failed trials do not back off", "outbox/internal/dispatch/policy/backoff.go",
		one(`o.share(3, least, most)`, `least`),
		"./outbox/internal/dispatch/policy", "TestAnHoursOutageStaysWithinTheBudget",
		"a long outage would cost an order every 30 seconds",
	},
	{
		"an order is shipped anyway after a restore", "outbox/machine/risk.go",
		one(` && !s.Restored && `, ` && `),
		"./outbox", "TestShipAnywayHasLimits/LostWithARestore",
		"its label may be on a parcel",
	},
	{
		"a recovery leaves an order in review alone", "outbox/recovery/recovery.go",
		one(`SET settled_by = 'lookup' WHERE`, `SET settled_by = 'person' WHERE`),
		"./outbox", "TestRestoreFindsTheLabelOfALostSettlement",
		"an order that was settled after the backup would be bought again",
	},
	{
		"a recovery delivers one of two labels", "outbox/machine/search.go",
		one(` || s.SoldTwice`, ``),
		"./outbox", "TestRestoreNeverDeliversTheLabelThatWasGivenUp/BlindAlternative/LostEntirely",
		"the caller would get a label that is not on the parcel",
	},
	{
		"a verdict records no risk", "outbox/settle/settle.go",
		one(`if s.Verdict != Bought { //`, `if false { //`),
		"./outbox", "TestRiskedLabelIsVoided/TryAgainSearch",
		"the first label would stay live",
	},
	{
		"a replaced order records no risk", "outbox/settle/replaced.go",
		one(`tx, intentID, ByCaller`, `tx, uuid.Nil(), ByCaller`),
		"./outbox", "TestRiskedLabelIsVoided/ReplacedSearch",
		"the first label would stay live",
	},
	{
		"a replaced order need not be cancelled", "outbox/recovery/concern.go",
		one(` AND i.cancelled_by IS NOT NULL`, ``),
		"./outbox", "TestRiskedLabelIsVoided/ReplacedSearch",
		"both versions could be delivered",
	},
	{
		"a replaced order frees its parcel after a restore", "outbox/recovery/concern.go",
		one(`+ ConcernsSQL +`, `+ "false" +`),
		"./outbox", "TestReplacedOrderAndARestore/Concerned",
		"its label may be on the parcel",
	},
	{
		"a replaced order ends although a label was shown", "outbox/settle/replaced.go",
		one(`+ saleShown +`, `+ "false" +`),
		"./outbox", "TestReplacedOrderStaysInReviewIfALabelWasShown",
		"nobody could record that label any more",
	},
	{
		"shipping anyway has no daily limit", "outbox/search/risk.go",
		one(`risked+cents <= limit`, `risked >= 0`),
		"./outbox", "TestShipAnywayHasLimits/DailyAmount",
		"second charges would have no bound",
	},
	{
		"a match is voided while its order is unfinished", "outbox/search/pursuit.go",
		one(`"i.intent_id IS NULL OR i.finished_at IS NOT NULL"`, `"true"`),
		"./outbox", "TestShipAnywayVoidsTheFirstLabelWhenItAppears",
		"it may be the label of the call in flight",
	},
	{
		"a match is voided although it may be in use", "outbox/machine/risk.go",
		one(`p.MayBeInUse || inconclusive`, `inconclusive`),
		"./outbox", "TestShipAnywayVoidsNothingAfterASettlement",
		"an operator may have printed it",
	},
	{
		"the delivered label is voided under another number", "outbox/machine/risk.go",
		one(`distinct := p.Delivered == "" ||`, `distinct := true ||`),
		"./outbox", "TestShipAnywayVoidsNothingThatMayBeOnTheParcel/DeliveredLabelUnderAnotherNumber",
		"the parcel would travel with a void label",
	},
	{
		"ending a review closes its call", "outbox/machine/reconsider.go",
		one(`c.Streak = p.Streak`, `c.Streak, c.Closes = p.Streak, AllCalls`),
		"./outbox", "TestReviewEndsWhenTheAccountReturns/Lookup",
		"a paid label would be bought again",
	},
	{
		"downtime counts against a search", "outbox/search/store.go",
		one(`late, s.Elapsed-late`, `0*late, s.Elapsed`),
		"./outbox", "TestDowntimeUsesUpNoSearch",
		"a weekend without workers would end every search",
	},

	// Giving up.
	{
		"a throttled attempt counts", "outbox/internal/labeljob/attempt.go",
		one(`return !throttled && `, `return (throttled || !throttled) && `),
		"./outbox", "TestVoidRetries/IgnoreThrottling",
		"a long throttle would abandon refunds",
	},
	{
		"our own request limit counts", "outbox/purchase/requests.go",
		one(`refused.Store(true)`, `refused.Store(false)`),
		"./outbox", "TestVoidRetries/IgnoreTheRequestLimit",
		"the carrier never saw the request",
	},
	{
		"a repeated void keeps its failures", "outbox/void/store.go",
		one(`void_failures = 0, `, ``),
		"./outbox", "TestVoid/EndsInDoubtAfterItsLastAttemptAndCanBeAskedForAgain",
		"it would get one attempt",
	},
	{
		"a void that waited for months is sent", "outbox/void/voider.go",
		one(`case p.reusable:`, `case p.requestedLate:`),
		"./outbox", "TestVoidRetries/EndWhenTheNumberMayBeAnothers",
		"it could void another parcel's label",
	},
	{
		"an unsent void fails a close", "outbox/manifest/step.go",
		one(`l.voidFailures > 0`, `l.voidFailures >= 0`),
		"./outbox", "TestClosingAWholeAccount/FailsForALateHoldOrAVoidThatNeverEnds",
		"our own queue would fail the manifest",
	},
	{
		"new events inherit an outage", "webhook/outage.go",
		one(`e.failures - mark.endpoint_failures >= $1`, `e.failures >= $1`),
		"./webhook", "TestGivingUp/BoundsTheBacklogOfADeadEndpoint",
		"they would be given up at once",
	},
	{
		"an event loses its last attempt", "webhook/health.go",
		one(`eventRetries.Spent(d.failures + 1)`, `eventRetries.Spent(d.failures + 2)`),
		"./webhook", "TestGivingUp/FollowsTheLastFailedAttempt",
		"the manual promises 18",
	},

	// New orders during a recovery.
	{
		"a fast clock makes a lost order new", "outbox/recovery/concern.go",
		one(`sent.at > r.began_at + `, `sent.at > r.began_at - `),
		"./outbox", "TestNewOrdersDuringARecovery/OnlyATimeAfterTheAllowanceCounts",
		"a parcel would have two live labels",
	},
	{
		"a changed time of first sending is believed", "outbox/recovery/concern.go",
		one(`WHERE x.caller_id = i.caller_id AND`, `WHERE false AND`),
		"./outbox", "TestNewOrdersDuringARecovery/ARetryProtectsAnOrderThatIsStillWaiting",
		"a parcel would have two live labels",
	},
	{
		"a declaration covers earlier orders", "outbox/recovery/concern.go",
		one(` AND d.declared_at < i.created_at`, ``),
		"./outbox", "TestNewOrdersDuringARecovery/ADeclarationCoversOnlyLaterOrdersOfItsCaller",
		"a parcel would have two live labels",
	},
	{
		"a declaration outlives a second restore", "outbox/recovery/concern.go",
		one(`d.recovery_id = r.recovery_id AND `, ``),
		"./outbox", "TestNewOrdersDuringARecovery/ASecondRestoreConcernsWhatWasNewToTheFirst",
		"a parcel would have two live labels",
	},
	{
		"a declaration outweighs a stated time", "outbox/recovery/concern.go",
		one(`r.began_at THEN false`, `r.began_at AND false THEN false`),
		"./outbox", "TestNewOrdersDuringARecovery/EvidenceOutweighsADeclaration",
		"a parcel would have two live labels",
	},
	{
		"a new version ignores its lost predecessor", "outbox/recovery/concern.go",
		one(`(i.label_version = 1 OR`, `(true OR`),
		"./outbox", "TestNewOrdersDuringARecovery/ANewVersionOfALostLabel",
		"a parcel would have two live labels",
	},

	// Automatic voids.
	{
		"an automatic void is sent without a fresh check", "outbox/void/automatic.go",
		one(`v.guard.Recheck(ctx, p.carrier, p.labelID, p.reached, deadline);`, `Obstacle(""), error(nil);`),
		"./outbox", "TestAutomaticVoidsAmidChanges",
		"a parcel in the mail would have a refunded label",
	},
	{
		"an automatic void ignores a hold", "outbox/tracking/autovoid.go",
		one(`WHEN l.held THEN`, `WHEN false THEN`),
		"./outbox", "TestAutomaticVoidsAmidChanges",
		"a label that someone needs would be voided",
	},
	{
		"an automatic void ignores a manifest", "outbox/tracking/autovoid.go",
		one(`ml.left_off IS NULL OFFSET 0`, `false`),
		"./outbox", "TestAutomaticVoidsAmidChanges",
		"a parcel in the mail would have a refunded label",
	},
	{
		"an automatic void ignores a pause", "outbox/tracking/autovoid.go",
		one(`a.paused_by IS NOT NULL`, `false`),
		"./outbox", "TestAutomaticVoidsAmidChanges",
		"an operator could not stop automatic voids",
	},
	{
		"a void that may have succeeded is withdrawn", "outbox/void/automatic.go",
		one(`case !p.reached ||`, `case true ||`),
		"./outbox", "TestAutomaticVoidsAmidChanges",
		"a voided label would be offered for shipping",
	},
}
