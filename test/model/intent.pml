/* One label intent, from the first request to the repeat that comes after its key was purged.
 *
 * W workers, a carrier, a sweeper, a ringer, callers and a person. There is no clock: a lease ends
 * at any moment, which stands for every pause, crash and skew. A worker dies at any step and
 * another takes its place; a request reaches the carrier however late; an answer is lost. None of
 * these is counted, so none is bounded. clock.pml has the times.
 *
 * Each inline is a step of the Go code; README.md has the table. What the carrier offers is
 * chosen by -DKEYED (it honours our key) and -DLOOKUP (it shows labels by our reference); with
 * neither it is blind. -DPERSON adds somebody who settles doubts and cancels labels; with -DRECONFIGURED
 * workers disagree about the carrier's account, with -DREKEYED about whether it honours a key; with
 * -DRESTORED the tables are once those of a backup. -DCANCEL adds cancellation and expiry, and
 * -DFAILOVER a second carrier, from which -DRETURN lets the order move back to the first. With
 * -DEARLY_LOOKUP a keyed account may look an open call up at any time instead of repeating it.
 * -DSEARCH gives a blind carrier a search that may miss, and -DREPLACE cancels and replaces a match
 * instead of delivering it. -DRECONSIDER hands an intent in manual review back to a job. With -DBYKEY a lookup sees only the calls that carried our key, and the
 * key does not deduplicate. BUG_ and LIMIT_ are mistakes and broken assumptions: each must be found
 * out. */

#ifndef W
#define W 2
#endif

#if !defined(LOOKUP) || defined(BYKEY) || defined(RECONFIGURED) || (defined(FAILOVER) && defined(RESTORED) && !defined(BUG_RESTORE_ASKS_ONE_CARRIER))
#define PARKS /* there are calls about which nothing can be asked */
#endif

#define MOST_OPEN 3 /* no call is planned while so many are open */

/* Every move starts a new generation of the carrier key. Generations 1 and 3 are at the first choice. */
#ifdef RETURN
#define LAST_GENERATION 3
#else
#define LAST_GENERATION 2
#endif
#define CHOICE(g) (g == 2 -> 2 : 1)

/* Named mtypes would be shared by all workers where they are local (Spin 6.5.2), so there are none. */
mtype = { none, pending, in_doubt, purchased, rejected, failed };          /* state */
mtype = { nobody, lookup, person };                                        /* settled_by */
mtype = { absent, started, completed };                                    /* key */
mtype = { unheld, live, ended };                                           /* lease */
mtype = { gone, ready, running };                                          /* job */
mtype = { call, prepare, find, leave };                                    /* step */
mtype = { bought, refused, busy, odd, unknown, found_none };               /* result */

/* The tables. Whatever changes them is one atomic: one transaction. */
mtype state = none;
mtype settled_by = nobody;
mtype key = absent;
mtype lease = unheld;
mtype job = gone;
byte token = 0;          /* which worker's attempt the key's lease_token names; 0 if none that lives */
byte open_calls = 0;
byte called = 1;         /* the terms of the open calls: their account, or whether they bore our key */
byte labels = 0;
byte ordered_with = 1;   /* the order's own key: 2 if it was lost with a restore, and came again with another */
bool keyless = false;    /* the open call may not have borne our key: it was lost with a restore */
bool unmet = false;      /* calls may have been lost with a restore that nobody has reckoned with yet */
bool cancelled = false;  /* the caller has cancelled the unfinished intent */
bool discarded = false;  /* the label is stored with its void requested */
byte generation = 1;     /* of the carrier key; it also names the current choice */
bool searching = false;  /* a search is running for the open call */
bool obsolete = false;   /* another call was recorded since the search asked the carrier */
bool lost = false;       /* the sold label is stored as discarded by a search, with its void requested */
bool restored = false;   /* a recovery concerns the intent */
bool recorded[W + 1];    /* the tables bear what this worker's attempt concluded */
bool engaged[W + 1];     /* this worker has an attempt */
bool superseded[W + 1];  /* call_token no longer names the call that this worker's attempt is about */

/* What callers did and know. */
bool ordered = false;    /* the parcel has had an intent, at some time */
bool accepted = false;   /* a caller was told so */
bool asked_late = false; /* a caller has repeated the request after the key was purged */
bool shipped = false;    /* the caller had the label before a restore */
bool holds_lost[W + 1];  /* this worker's attempt may hold a label that a search has discarded */
bool revived = false;    /* a discarded label was delivered after all */
bool misfiled = false;   /* a label was stored while the intent was at another choice */
bool masked = false;     /* a late label ended a doubt about a call that was charged under another key */
mtype told = none;       /* the final answer */

/* The carrier, and what is on its way there. */
byte charges = 0;
byte charged = 1;        /* the terms of the charge */
byte shown = 0;          /* how many charges the look-up shows: its index lags */
bool dear = false;       /* what was charged is not as ordered */
bool voided = false;     /* the charge was cancelled, and credited */
bool ghost = false;      /* a label that was cancelled before a person said "try again" is still shown */
bool old = false;        /* by our clock the key's window has ended, less its margin */
bool forgotten = false;  /* the carrier remembers the key no more */
byte sending = 0;        /* workers between the check of their lease and the send */
byte waiting = 0;        /* workers that have sent, and wait for the answer */
byte late[4];            /* requests on their way whose worker waits no more, by their terms */

#define UNFINISHED (state == pending || state == in_doubt)
#define FINAL (state == purchased || state == rejected || state == failed)
#define LATE (late[1] + late[2] + late[3] > 0)
#define UNDER_WAY (sending > 0 || waiting > 0 || LATE)

/* The laws, true in every state. A mistake is refuted by the one it breaks. */
#define CHARGED_ONCE (charges <= 1)
#define LABEL_ONCE (labels <= 1)
#define CHARGE_KNOWN (charges <= labels || voided || lost || unmet || (UNFINISHED && open_calls > 0))
#define PURCHASED_HAS_LABEL ((state == purchased || discarded) == (labels > 0))
#define CANCELLED_IS_VOIDED (!cancelled || labels == 0 || discarded)
#define UNFINISHED_HAS_KEY (UNFINISHED == (key == started))
#define REFUSAL_IS_PROVED ((state != rejected && state != failed) || open_calls == 0)
#define ANSWER_STAYS_TRUE (told == none || told == state)
#define LOST_STAYS_DISCARDED (!revived)
#define SHIPPED_IS_KEPT (!(shipped && lost))
#define LABEL_MATCHES_CHOICE (!misfiled)
#define DOUBT_IS_KEPT (!masked)

inline laws() {
	d_step {
#ifdef LAW
		assert(LAW)
#else
		assert(CHARGED_ONCE);
		assert(LABEL_ONCE);
		assert(CHARGE_KNOWN);
		assert(PURCHASED_HAS_LABEL);
		assert(CANCELLED_IS_VOIDED);
		assert(UNFINISHED_HAS_KEY);
		assert(REFUSAL_IS_PROVED);
		assert(LOST_STAYS_DISCARDED);
		assert(SHIPPED_IS_KEPT);
		assert(LABEL_MATCHES_CHOICE);
		assert(DOUBT_IS_KEPT);
		assert(ANSWER_STAYS_TRUE)
#endif
	}
}

#define ORDERED_ONCE (!ordered)     /* when an intent is inserted */
#define VOID_BUYS_NOTHING (!voided) /* when a charge is made */
#define NONE_VANISHES (ordered || !accepted)                                     /* when all is quiet */
#define NONE_IS_FORGOTTEN (FINAL || (state == in_doubt && settled_by == person)) /* when all is quiet */

/* ---- intent/claim.go, intent/record.go: one transaction takes the lease, plans, and records ---- */

/* The terms on which this worker calls, by its configuration. While that changes, workers differ. */
#if defined(RECONFIGURED) || defined(REKEYED)
#define READ_TERMS if :: mine = 1 :: mine = 2 fi
#elif defined(FAILOVER)
#define READ_TERMS mine = generation
#elif defined(RESTORED)
#define READ_TERMS mine = ordered_with
#else
#define READ_TERMS mine = 1
#endif

#if defined(RECONFIGURED) && !defined(BUG_ACCOUNT_OF_TODAY)
#define SAME_ACCOUNT (called == mine)
#else
#define SAME_ACCOUNT true
#endif

/* REKEYED: on terms 1 no key is honoured, on terms 2 it is. */
#if !defined(KEYED)
#define KEY_HONOURED false
#elif !defined(REKEYED)
#define KEY_HONOURED (!old && state != in_doubt && !keyless)
#elif defined(BUG_KEY_OF_TODAY)
#define KEY_HONOURED (!old && state != in_doubt && mine == 2)
#else
#define KEY_HONOURED (!old && state != in_doubt && mine == 2 && called == 2)
#endif

/* The end of the quiet period: by then whatever was sent has taken effect, and shows. */
#if defined(BUG_NO_QUIET_PERIOD)
#define QUIET true
#elif defined(BUG_EARLY_MISS_TRUSTED)
#define QUIET (KEY_HONOURED || (!UNDER_WAY && shown == charges))
#elif defined(BUG_LAG_LEFT_OUT)
#define QUIET (!UNDER_WAY)
#elif defined(LIMIT_LONG_SLEEP)
#define QUIET (waiting == 0 && !LATE && shown == charges)
#else
#define QUIET (!UNDER_WAY && shown == charges)
#endif

#define CLAIMABLE (job == ready && key == started && lease != live && settled_by != person && open_calls < MOST_OPEN)

/* Workers without an attempt are all alike: it is the first of them that claims. */
#if W == 2
#define MY_TURN (me == 1 || engaged[1])
#else
#define MY_TURN (me == 1 || (engaged[1] && (me == 2 || engaged[2])))
#endif

inline next() {
	if
	:: open_calls == 0 -> plan = call
#ifdef RETURN
	:: open_calls == 0 -> plan = prepare /* a lease without an open call, which a move can revoke */
#endif
#ifdef KEYED
	:: open_calls > 0 && SAME_ACCOUNT && KEY_HONOURED -> plan = call
#endif
#ifdef EARLY_LOOKUP
	:: open_calls > 0 && SAME_ACCOUNT && KEY_HONOURED -> plan = find /* held, down, or after unknown outcomes */
#endif
	:: open_calls > 0 && SAME_ACCOUNT && !KEY_HONOURED ->
#if defined(BYKEY) && !defined(BUG_KEYLESS_CALL_LOOKED_UP)
		plan = (mine == 2 && called == 2 -> find : leave)
#elif defined(BYKEY)
		plan = (mine == 2 -> find : leave)
#elif defined(LOOKUP)
		plan = find
#elif defined(BUG_BLIND_RESEND)
		plan = call
#else
		plan = leave
#endif
#ifdef RECONFIGURED
	:: open_calls > 0 && !SAME_ACCOUNT -> plan = leave
#endif
	fi
}

inline planCall(opened) {
	d_step {
		earlier = opened > 0;
		keyless = keyless && opened > 0;
		called = (opened == 0 || mine < called -> mine : called);
		state = pending;
		settled_by = nobody;
#ifdef RETURN
		superseded[1] = engaged[1]; superseded[2] = engaged[2]; superseded[W] = engaged[W];
		superseded[me] = false;
#endif
#ifdef SEARCH
		searching = false;
		obsolete = true;
#endif
#ifndef BUG_JOURNAL_AFTER_SEND
		open_calls = opened + 1
#endif
	}
}

#ifdef RESTORED
/* purchase/restore.go */
inline withLostCall() {
	unmet = false;
#if defined(KEYED) && defined(LOOKUP)
	keyless = true; /* the look-up is the better proof */
#endif
	open_calls++
}
#endif

inline journalCall() {
	proved = false;
	planCall(0);
	laws()
}

inline claim() {
	engaged[me] = true;
	token = me;
	lease = live;
	job = running;
	READ_TERMS;
#if defined(RESTORED) && defined(FAILOVER) && !defined(BUG_RESTORE_ASKS_ONE_CARRIER)
	if
	:: unmet -> withLostCall(); plan = leave /* the lost call may have gone to either carrier */
	:: !unmet -> next()
	fi;
#else
#ifdef RESTORED
	if
	:: unmet -> withLostCall()
	:: !unmet
	fi;
#endif
	next();
#endif
	if
	:: plan == call -> planCall(open_calls)
#ifdef RETURN
	:: plan == prepare
#endif
#ifdef LOOKUP
	:: plan == find -> after_quiet = QUIET
#endif
#ifdef PARKS
	:: plan == leave ->
		state = in_doubt;
#ifdef SEARCH
		settled_by = lookup;
		searching = true;
#else
		settled_by = person;
#endif
		token = 0;
		lease = unheld;
		job = gone
#endif
	fi;
	laws()
}

/* ---- purchase/attempt.go: the call. The request arrives while the worker waits, or when it no longer does ---- */

#if !defined(KEYED) || defined(BUG_NEW_KEY_ON_TAKEOVER)
#define REMEMBERED(terms) false
#elif defined(REKEYED)
#define REMEMBERED(terms) (charges > 0 && !forgotten && charged == terms && terms == 2)
#else
#define REMEMBERED(terms) (charges > 0 && !forgotten && charged == terms)
#endif

inline arrive(terms) {
	if
#ifdef KEYED
	:: REMEMBERED(terms) -> skip /* the key stands for what it was first answered with */
#endif
	:: !REMEMBERED(terms) ->
#ifndef LAW
		assert(VOID_BUYS_NOTHING);
#endif
		charges++;
		charged = terms;
		if
		:: dear = false
		:: dear = true
		fi
	fi;
	laws()
}

/* Does what is left of the lease cover the call? Monotonic time since before the claim says yes only
 * if the database's clock would. */
inline check() {
	sending++
}

inline send() {
	sending--;
	waiting++
}

/* The answer, or none. */
inline buy() {
	waiting--;
	if
	:: arrive(mine); result = (dear -> odd : bought)
	:: arrive(mine); result = unknown  /* the answer is lost */
	:: late[mine]++; result = unknown  /* time-out: it arrives yet, or never */
	:: result = refused
	:: result = busy
	fi
}

#if defined(RETURN)
#define SHOWS (shown > 0 && CHOICE(charged) == CHOICE(mine)) /* the reference outlasts a move */
#elif defined(RECONFIGURED) || defined(FAILOVER) || defined(BYKEY)
#define SHOWS (shown > 0 && charged == mine)
#else
#define SHOWS (shown > 0)
#endif

/* A look-up. Not answered, it proves nothing. */
inline lookUp() {
	if
	:: SHOWS && !voided && !dear -> result = bought
#ifdef BUG_VOIDED_LEFT_OUT
	:: !SHOWS || voided -> result = found_none
#else
	:: (SHOWS && (voided || dear)) || (!SHOWS && ghost) -> result = odd
	:: !SHOWS && !ghost -> result = found_none
#endif
	:: result = unknown
	fi
}

/* ---- machine/call.go: what a result makes of the intent: its state, who settles, what it closes ---- */

/* A label keeps its terms, by which it is judged if it comes late. */
#ifdef RETURN
#define LABEL_TERMS (to == purchased -> mine : 1)
#else
#define LABEL_TERMS 1
#endif

inline doubt() {
	to = in_doubt;
#if defined(LOOKUP) || defined(SEARCH)
	by = lookup
#else
	by = person
#endif
}

inline concludeCall() {
	to = none;
	by = nobody;
	closes = 0;
	if
	:: result == bought -> to = purchased; closes = 1
#ifdef BUG_REFUSAL_ALWAYS_FINAL
	:: result == refused -> to = rejected; closes = 1
#else
	:: result == refused && !earlier -> to = rejected; closes = 1
#ifdef KEYED
	:: (result == refused || result == busy) && earlier -> doubt(); closes = 1
#endif
#endif
	:: result == busy -> to = pending; closes = 1 /* any number of times, as in an outage; also a refusal that only drops the choice */
	:: result == busy && !earlier -> to = failed; closes = 1 /* the calls are spent */
	:: result == odd -> to = in_doubt; by = person
#ifdef BUG_UNKNOWN_IS_FAILED
	:: result == unknown -> to = failed; closes = 1
#else
	:: result == unknown -> doubt()
#ifdef KEYED
	:: result == unknown && !old -> to = pending
#endif
#endif
	fi;
	result = unknown;
	earlier = false;
	mine = LABEL_TERMS
}

inline concludeNotBegun() {
	to = pending;
	closes = 1;
	earlier = false;
	mine = 1
}

inline concludeLookup() {
	if
	:: result == bought -> to = purchased; closes = 1
	:: result == odd -> to = in_doubt; by = person
	:: result == found_none || result == unknown -> to = in_doubt; by = lookup
	:: result == unknown || (result == found_none && after_quiet) -> to = in_doubt; by = person /* asked too often, or a response claimed a sale */
#ifdef BUG_FAILED_ON_A_MISS
	:: result == found_none -> to = failed; closes = MOST_OPEN
#else
	:: result == found_none && after_quiet -> to = failed; closes = MOST_OPEN /* the last call is proved unsold */
#endif
	fi;
	proved = result == found_none && after_quiet && by == lookup;
	after_quiet = false;
	result = unknown;
	mine = (proved -> mine : LABEL_TERMS)
}

/* ---- intent/complete.go, intent/conclusions.go: one transaction stores the conclusion ---- */

/* A label for a cancelled order is discarded in the transaction that stores it. */
#ifdef BUG_CANCEL_NOT_SEEN
#define DISCARD skip
#else
#define DISCARD discarded = cancelled && state == purchased; state = (discarded -> rejected : state); open_calls = (discarded -> 0 : open_calls)
#endif

inline write() {
	d_step {
#ifdef RETURN
		misfiled = to == purchased && CHOICE(mine) != CHOICE(generation);
		masked = to == purchased && state == in_doubt && charges > 0 && !voided && charged != mine;
#endif
		state = to;
		DISCARD;
		settled_by = by;
#ifdef SEARCH
		searching = by == lookup;
		revived = revived || (to == purchased && holds_lost[me]);
#endif
		open_calls = (open_calls > closes -> open_calls - closes : 0);
		token = 0;
		lease = unheld;
		recorded[me] = true;
		key = (FINAL -> completed : started);
		told = (FINAL && told == none -> state : told);
#ifndef BUG_LABEL_IN_SECOND_TRANSACTION
		labels = labels + (to == purchased -> 1 : 0)
#endif
	}
}

#if defined(BUG_NO_TOKEN_NO_STATE)
#define HELD true
#elif defined(BUG_NO_TOKEN)
#define HELD (key == started)
#else
#define HELD (key == started && token == me)
#endif

#ifdef BUG_ADOPTED_AT_ANY_CHOICE
#define SAME_CHOICE true
#else
#define SAME_CHOICE (CHOICE(mine) == CHOICE(generation))
#endif

#if !defined(KEYED)
#define SAME_KEY false
#elif defined(BUG_GENERATION_IGNORED)
#define SAME_KEY true
#else
#define SAME_KEY (mine == generation)
#endif

/* After a return the choice is the same again. The call's token and the key's generation are not. */
#define LATER_DOUBT (state == in_doubt && open_calls > 0 && superseded[me] && !SAME_KEY)

#if defined(BUG_LOST_LABEL_ADOPTED)
#define ADOPTABLE (to == purchased)
#elif defined(RETURN)
#define ADOPTABLE (to == purchased && !holds_lost[me] && SAME_CHOICE && !LATER_DOUBT)
#else
#define ADOPTABLE (to == purchased && !holds_lost[me])
#endif

/* Whoever lost the lease writes nothing but evidence. A label that was bought may still settle, but
 * only what nobody holds. */
inline complete() {
	if
	:: HELD -> write()
#ifdef BUG_OWN_LABEL_NOT_RECOGNISED
	:: !HELD && recorded[me] -> labels = labels + (to == purchased -> 1 : 0)
#else
	:: !HELD && recorded[me] -> skip
#endif
	:: !HELD && !recorded[me] && key == started && ADOPTABLE && lease != live -> write()
	:: !HELD && !recorded[me] && key == started && ADOPTABLE && lease == live -> held = true
	:: !HELD && !recorded[me] && (key != started || !ADOPTABLE) -> skip
	fi;
	laws()
}

/* River ends the job that it believes to be running, or keeps it for later. */
inline followUp() {
	d_step {
		if
		:: job == running && recorded[me] && (to == pending || by == lookup) -> job = ready
		:: job == running && !(recorded[me] && (to == pending || by == lookup)) -> job = gone
		:: job != running -> skip
		fi
	}
}

/* The attempt is over, or its process died. */
inline rest() {
	d_step {
		token = (token == me -> 0 : token);
		engaged[me] = false;
		recorded[me] = false;
		holds_lost[me] = false;
		superseded[me] = false;
		plan = call; to = none; by = nobody; closes = 0; mine = 1;
		earlier = false; after_quiet = false; proved = false; held = false
	}
}

#ifdef BUG_LEASE_NOT_CHECKED
#define COVERED true
#else
#define COVERED (token == me && lease == live)
#endif

proctype Worker(byte me) {
	mtype plan = call;
	mtype result = unknown;
	mtype to = none;
	mtype by = nobody;
	byte closes = 0;
	byte mine = 1;
	bool earlier = false;     /* other calls were open when this one was journalled */
	bool after_quiet = false; /* the look-up began after the end of the quiet period */
	bool proved = false;      /* it found nothing, so that nothing was bought */
	bool held = false;        /* somebody else holds the intent whose label we have */

end:
	if
	:: atomic { job == ready && key != absent && (!UNFINISHED || settled_by == person) -> job = gone } goto end
	:: atomic { MY_TURN && CLAIMABLE -> claim();
		if
#ifdef PARKS
		:: plan == leave -> rest(); goto end
#endif
		:: plan == call -> goto claimed
#ifdef RETURN
		:: plan == prepare -> goto preparing
#endif
#ifdef LOOKUP
		:: plan == find -> goto looking
#endif
		fi }
	fi;

#ifdef RETURN
preparing:
	if
	:: atomic { token == me && lease == live -> plan = call; journalCall(); goto claimed }
	:: atomic { plan = call; mine = 1; to = pending; goto delivering }
	:: atomic { rest(); goto end }
	fi;
#endif

#ifdef LOOKUP
looking:
	if
	:: atomic { lookUp(); concludeLookup();
		if
		:: !proved -> goto delivering
		:: proved
		fi }
	:: atomic { rest(); goto end }
	fi;

	/* Nothing was bought: on to the call, under the same lease, journalled first. */
	if
	:: atomic { token == me && lease == live -> journalCall() }
#if defined(CANCEL) || defined(FAILOVER)
	:: atomic { proved = false; mine = 1; to = pending; by = nobody; closes = MOST_OPEN; goto delivering }
#endif
	:: atomic { token != me || lease != live -> proved = false; mine = 1; goto delivering }
	:: atomic { rest(); goto end }
	fi;
#endif

	/* Journalled, and committed. */
claimed:
	if
	:: atomic { COVERED -> check() }
	:: atomic { concludeNotBegun(); goto delivering }
	:: atomic { rest(); goto end }
	fi;

	/* Checked. */
	if
	:: atomic { send() }
	:: atomic { sending--; rest(); goto end }
	fi;

	/* Sent. */
	if
	:: atomic { buy(); concludeCall() }
	:: atomic { waiting--; late[mine]++; rest(); goto end }
	fi;
#ifdef BUG_JOURNAL_AFTER_SEND
	if
	:: atomic { open_calls++ }
	:: atomic { rest(); goto end }
	fi;
#endif

delivering:
	if
	:: atomic { complete();
		if
		:: held -> held = false; goto delivering /* offered again */
#ifdef BUG_LABEL_IN_SECOND_TRANSACTION
		:: !held && to == purchased && recorded[me] -> goto second
#endif
		:: !held -> goto delivering              /* COMMIT's answer is lost: it runs again */
		:: !held -> followUp(); rest(); goto end
		fi }
	:: atomic { rest(); goto end } /* dies, or is out of patience */
	fi;

#ifdef BUG_LABEL_IN_SECOND_TRANSACTION
second:
	if
	:: atomic { labels++; laws(); followUp(); rest(); goto end }
	:: atomic { rest(); goto end }
	fi
#endif
}

/* ---- the carrier, and time ---- */

proctype Carrier() {
end:
	do
	:: atomic { late[1] > 0 -> late[1]--; arrive(1) }
	:: atomic { late[1] > 0 -> late[1]-- }
#if defined(RECONFIGURED) || defined(REKEYED) || defined(FAILOVER) || (defined(RESTORED) && (defined(LOOKUP) || defined(LIMIT_OTHER_KEY_AFTER_RESTORE)))
	:: atomic { late[2] > 0 -> late[2]--; arrive(2) }
	:: atomic { late[2] > 0 -> late[2]-- }
#endif
#ifdef RETURN
	:: atomic { late[3] > 0 -> late[3]--; arrive(3) }
	:: atomic { late[3] > 0 -> late[3]-- }
#endif
#if defined(LOOKUP) || defined(SEARCH)
	:: atomic { shown < charges -> shown = charges }
#endif
#ifdef KEYED
	:: atomic { state != none && !old -> old = true }
	/* The margin covers the lease and the longest processing time: what was planned in time has arrived. */
#ifdef LIMIT_SHORT_KEY_MARGIN
	:: atomic { charges > 0 && old && !forgotten -> forgotten = true }
#else
	:: atomic { charges > 0 && old && !forgotten && !UNDER_WAY && lease != live -> forgotten = true }
#endif
#endif
#ifdef REPLACE
	:: atomic { lost && !voided -> voided = true }
#endif
	/* the database's clock */
	:: atomic { lease == live -> lease = ended }
	od
}

/* ---- accept/accept.go, maintenance/keys.go, jobs/requeue.go ---- */

inline accept() {
	if
	:: state == none ->
		assert(ORDERED_ONCE);
		ordered = true;
		accepted = true;
		state = pending;
		key = started;
		job = ready
	:: state != none -> asked_late = true /* the key is returned, and the answer made again */
	fi;
	laws()
}

inline sweepKeys() {
	key = absent;
	laws()
}

inline reviveAbandoned() {
	job = ready
}

inline insertLost() {
	job = ready
}

/* intent/cancel.go, purchase/failover.go: possible whenever no call is open. The code chooses among these moments. */
#ifdef BUG_OPEN_CALL_IGNORED
#define IDLE (state == pending)
#else
#define IDLE (state == pending && open_calls == 0 && !unmet)
#endif

inline withdraw() {
	state = rejected; told = rejected; key = completed; open_calls = 0; token = 0; lease = unheld;
	laws()
}

#ifdef BUG_RETURN_WITH_CALL_OPEN
#define MOVABLE (IDLE || (state == pending && generation == 2))
#else
#define MOVABLE IDLE
#endif

/* The move needs no lease and revokes any. The code also stays if it knows of a late label. */
inline move() {
	generation++; open_calls = 0;
#ifdef RETURN
	old = false; forgotten = false; /* the new key has its own window */
#endif
#ifndef BUG_MOVE_KEEPS_LEASE
	token = 0; lease = unheld;
#endif
	laws()
}

#ifdef RECONSIDER
/* purchase/reconsider.go: possible during any manual review. The code chooses the reviews whose cause has gone. */
inline reconsider() {
#ifdef KEYED
	state = pending; settled_by = nobody;
#else
	settled_by = lookup;
#endif
#ifdef BUG_RECONSIDERED_AS_UNSOLD
	open_calls = 0;
#endif
	token = 0; lease = unheld; job = ready;
	laws()
}
#endif

proctype Service() {
end:
	do
#ifdef RECONSIDER
	:: atomic { state == in_doubt && settled_by == person -> reconsider() }
#endif
#ifdef CANCEL
	:: atomic { UNFINISHED && !cancelled -> cancelled = true }
	:: atomic { IDLE -> withdraw() }
#endif
#ifdef FAILOVER
	:: atomic { MOVABLE && generation < LAST_GENERATION -> move() }
#endif
	:: atomic { key == absent && !asked_late && (state != none || !accepted) -> accept() }
#ifdef BUG_PARCEL_NOT_UNIQUE
	:: atomic { state != none -> assert(ORDERED_ONCE) }
#endif
#ifdef BUG_ANSWER_BEFORE_COMMIT
	:: atomic { state == none && !accepted -> accepted = true }
#endif

#if defined(BUG_PURGE_STARTED_KEY)
	:: atomic { key != absent -> token = 0; lease = unheld; sweepKeys() }
#elif defined(BUG_PURGE_INTENT_WITH_KEY)
	:: atomic { key == completed -> key = absent; state = none; labels = 0; accepted = false; told = none }
#else
	:: atomic { key == completed -> sweepKeys() }
#endif

	:: atomic { job == running && UNFINISHED && lease != live -> reviveAbandoned() }
	:: atomic { job == running && lease == live -> job = ready } /* River rescues what is not dead */
#ifndef BUG_NO_RINGER
	:: atomic { job == gone && UNFINISHED && settled_by != person && !(searching && state == in_doubt) && lease != live -> insertLost() }
#endif
	:: atomic { job != gone -> job = gone } /* lost, discarded, deleted */
	od
}

#ifdef RESTORED

/* Once, with every worker stopped, the tables are those of a backup. The carrier's are not. */
inline restore() {
	d_step {
#ifdef SEARCH
		shipped = state == purchased; restored = true; searching = false; obsolete = true; lost = false;
#endif
		settled_by = nobody; lease = unheld; token = 0; open_calls = 0; called = 1;
		labels = 0; told = none; asked_late = false; generation = 1; cancelled = false; discarded = false;
#ifndef BUG_RESTORE_NOT_RECKONED_WITH
		unmet = true
#endif
	}
	if
	:: state = pending; key = started; job = ready
	:: state = none; key = absent; job = gone; ordered = false; accepted = false; /* the order is lost */
#if defined(LOOKUP) || defined(LIMIT_OTHER_KEY_AFTER_RESTORE)
		if
		:: skip
		:: ordered_with = 2
		fi
#endif
	fi
}

proctype Operator() {
end:
	atomic { ordered && !engaged[1] && !engaged[2] && !engaged[W] -> restore() }
}

#endif

/* ---- settle.go, and the carrier's own site ---- */

#if defined(PERSON) || defined(SEARCH)

inline settle(verdict) {
	d_step {
		state = verdict;
		DISCARD;
		settled_by = nobody;
		unmet = false;
		open_calls = 0;
		key = (FINAL -> completed : started);
		told = (FINAL && told == none -> state : told);
		labels = labels + (verdict == purchased -> 1 : 0);
		job = (verdict == pending -> ready : job);
		laws()
	}
}

#endif

#ifdef SEARCH

/* ---- internal/search: a step asks the carrier without a lease, then stores its result ---- */

#define CURRENT (searching && state == in_doubt && lease == unheld)

#ifdef BUG_REPLACED_AFTER_RESTORE
#define REPLACEABLE (open_calls == 1)
#else
#define REPLACEABLE (open_calls == 1 && !restored)
#endif

#ifdef BUG_REPLACED_WITHOUT_CONFIRMATION
#define CONFIRMED lost
#else
#define CONFIRMED (lost && voided)
#endif

/* A search may miss at any time. */
inline search() {
	obsolete = false;
	if
	:: match = shown > 0 && !voided
	:: match = false
	fi
}

inline concludeSearch() {
	if
	:: !CURRENT || obsolete || lost -> skip
	:: CURRENT && !obsolete && !lost ->
		if
		:: settled_by = person /* review is due, and the search goes on */
		:: settled_by = person; searching = false
#ifdef BUG_MISS_ALLOWS_A_CALL
		:: !match -> settle(pending)
#endif
#ifdef REPLACE
		:: match && REPLACEABLE ->
			lost = true;
			holds_lost[1] = engaged[1]; holds_lost[2] = engaged[2]; holds_lost[W] = engaged[W]
#else
		:: match -> settle(purchased)
#endif
		fi
	fi;
	match = false;
	laws()
}

#ifdef REPLACE
/* A cancelled label is no longer a charge. */
inline concludeCancellation() {
	charges = (voided -> 0 : charges); shown = 0; dear = false; voided = false; lost = false;
	settle(pending)
}
#endif

proctype Searcher() {
	bool match = false;
end:
	do
	:: atomic { CURRENT && !lost -> search() }; atomic { concludeSearch() }
#ifdef REPLACE
	:: atomic { CURRENT && CONFIRMED -> concludeCancellation() }
	:: atomic { CURRENT && lost -> settled_by = person; searching = false } /* the void is refused */
#endif
	od
}

#endif

#ifdef PERSON

/* What a person may call proof that nothing was bought, or that all of it was cancelled. */
#if defined(BUG_SETTLE_WITHOUT_LOOKUP)
#define NOT_BOUGHT true
#elif defined(LIMIT_PERSON_DOES_NOT_WAIT)
#define NOT_BOUGHT (charges == 0 || voided)
#else
#define NOT_BOUGHT ((charges == 0 || voided) && !UNDER_WAY)
#endif

#ifdef BUG_SETTLE_WITHOUT_LOOKUP
#define SETTLEABLE (state == in_doubt)
#else
#define SETTLEABLE (state == in_doubt && (settled_by == person || searching) && lease == unheld)
#endif

proctype Person() {
end:
	do
	:: atomic { charges == 1 && !voided -> voided = true }
	:: atomic { SETTLEABLE && charges > labels && !lost -> settle(purchased) }
	:: atomic { SETTLEABLE && NOT_BOUGHT -> settle(failed) }
	/* A key that is remembered stands for the label that was cancelled: trying again would get it again. */
	:: atomic { SETTLEABLE && NOT_BOUGHT && !(voided && REMEMBERED(charged)) ->
#ifdef SEARCH
		lost = false; obsolete = true;
#endif
		ghost = voided; voided = false; charges = 0; shown = 0; dear = false; charged = 1;
		settle(pending) }
	od
}

#endif

proctype Quiet() {
	atomic { timeout ->
		assert(NONE_VANISHES);
		assert(NONE_IS_FORGOTTEN)
	}
}

init {
	byte w = 1;
	atomic {
		do
		:: w <= W -> run Worker(w); w++
		:: w > W -> break
		od;
		run Carrier();
		run Service();
#ifdef RESTORED
		run Operator();
#endif
#ifdef PERSON
		run Person();
#endif
#ifdef SEARCH
		run Searcher();
#endif
		run Quiet();
		w = 0
	}
}
