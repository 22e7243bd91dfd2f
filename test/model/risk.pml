/* One order at a blind account whose doubt is left without proof: by ship_anyway, by a caller that cancels and orders the
 * next version, or by an operator.
 *
 * intent.pml shows that a call is recorded before it is sent, and that its result is stored once. This model takes that
 * for granted, and tells the labels apart instead: call n sells label n. It shows which guarantee is left when an open call
 * is closed without proof, and that the search for that call's label never voids a label that is on the parcel.
 *
 * A request takes effect however late, and a search may miss at any time. -DPERSON adds an operator, who may print any
 * live label in the carrier's portal and mistype its number, or overlook it.
 * With -DRESTORED, the database is once that of a backup.
 * Each BUG_ removes a safeguard. */

#define CALLS 3

mtype = { pending, calling, in_doubt, finished };

/* The tables. */
mtype state = pending;
byte calls = 0;
byte risked = 0;         /* rows of risked_calls */
byte stored = 0;         /* the intent's label, or 0 */
bool by_person = false;  /* a person's verdict has ended the intent */
bool labelled = false;   /* it has ended with a label, delivered or discarded */
bool cancelled = false;
bool replaced = false;   /* the next version was bought before this one had ended */
bool restored = false;   /* a recovery concerns the intent */

/* The carrier and the warehouse. Each is a set of labels, with one bit for each. */
byte on_way = 0;
byte sold = 0;
byte voided = 0;
byte printed = 0;
bool bought_again = false; /* a call was sent although a label had been printed */

#define BIT(n) (1 << n)
#define COUNT(set) (((set >> 1) & 1) + ((set >> 2) & 1) + ((set >> 3) & 1))
#define LIVE(n) ((sold & BIT(n)) && !(voided & BIT(n)))

#define CHARGES_ARE_COVERED (COUNT(sold) <= risked + (state == calling || state == in_doubt || labelled -> 1 : 0))
#define PRINTED_IS_KEPT ((printed & voided) == 0)
#define PRINTED_ENDS_BUYING (!bought_again)
#define REPLACED_IS_UNPRINTED (!replaced || printed == 0)

inline laws() {
#ifdef LAW
	assert(LAW)
#else
	assert(CHARGES_ARE_COVERED);
	assert(PRINTED_IS_KEPT);
	assert(REPLACED_IS_UNPRINTED);
	assert(PRINTED_ENDS_BUYING)
#endif
}

inline deliver(n) {
	state = finished; stored = n; labelled = true;
	printed = (cancelled -> printed : printed | BIT(n));
	laws()
}

inline arrive(n) {
	on_way = on_way & ~BIT(n); sold = sold | BIT(n);
	laws()
}

#ifdef BUG_RISK_AFTER_RESTORE
#define MAY_RISK (calls < CALLS)
#else
#define MAY_RISK (calls < CALLS && !restored)
#endif

#if defined(BUG_REPLACED_WITHOUT_CANCELLING)
#define ABANDONED (!restored)
#elif defined(BUG_REPLACED_AFTER_RESTORE)
#define ABANDONED cancelled
#else
#define ABANDONED (cancelled && !restored)
#endif

inline orderNextVersion() {
	replaced = true;
	laws()
}

/* The risk and the closing of the call are one transaction. */
inline leaveDoubt(to) {
#ifndef BUG_RISK_NOT_RECORDED
	risked++;
#endif
	state = to;
	laws()
}

#if defined(BUG_PURSUIT_DOES_NOT_WAIT)
#define MAY_VOID (!by_person && !restored)
#elif defined(BUG_PURSUIT_AFTER_SETTLEMENT)
#define MAY_VOID (state == finished && !restored)
#elif defined(BUG_PURSUIT_AFTER_RESTORE)
#define MAY_VOID (state == finished && !by_person)
#else
#define MAY_VOID (state == finished && !by_person && !restored)
#endif

inline pursue(n) {
	voided = voided | BIT(n);
	laws()
}

/* Whatever can happen to one label. */
proctype Label(byte n) {
end:
	do
	:: atomic { state == pending && !cancelled && calls == n - 1 ->
		calls = n; state = calling; on_way = on_way | BIT(n); bought_again = printed != 0;
		laws() }
	:: atomic { on_way & BIT(n) -> arrive(n) }
	:: atomic { state == calling && calls == n && (sold & BIT(n)) -> deliver(n) } /* the response */
	:: atomic { state == in_doubt && LIVE(n) -> deliver(n) }                      /* a search's match */
	:: atomic { risked > 0 && LIVE(n) && stored != n && MAY_VOID -> pursue(n) }
#ifdef PERSON
	:: atomic { state == in_doubt && LIVE(n) -> deliver(n); stored = 0; by_person = true }
	:: atomic { state == in_doubt && LIVE(n) && !cancelled -> printed = printed | BIT(n); by_person = true; leaveDoubt(finished) } /* give up */
#endif
	od
}

proctype Order() {
end:
	do
	:: atomic { state == calling -> state = in_doubt }
	:: atomic { state == in_doubt && MAY_RISK -> leaveDoubt(pending) }
	:: atomic { state != finished && !cancelled -> cancelled = true }
	:: atomic { state != finished && !replaced && ABANDONED -> orderNextVersion() }
	:: atomic { state == in_doubt && replaced && !restored -> leaveDoubt(finished) }
#ifdef PERSON
	:: atomic { state == in_doubt && printed == 0 -> leaveDoubt(pending) } /* try again */
#endif
	:: atomic { state == pending -> state = finished } /* cancelled, or bought at another account */
#ifdef RESTORED
	/* The backup has the order unfinished, and its first claim assumes an open call. */
	:: atomic { !restored && calls > 0 -> restored = true; state = in_doubt; stored = 0; labelled = false; by_person = false }
#endif
	od
}

init {
	atomic { run Label(1); run Label(2); run Label(3); run Order() }
}
