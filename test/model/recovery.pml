/* Which orders a recovery protects, for one order at a blind account.
 *
 * intent.pml shows that an assumed call prevents a second purchase. This model shows that every order which may have been
 * bought gets one: whatever time its caller states as first_sent_at, whenever repeating is declared finished, and whatever
 * state the backup has it in. The caller's clock may be wrong by any amount, but the caller states the same time in every retry.
 *
 * Each BUG_ removes a safeguard, and each LIMIT_ breaks an assumption. */

#define END 6
#define SKEW 1
#define UNSTATED 255

mtype = { absent, pending, in_review, purchased };

/* The intent. assumed is true once a claim or a settlement has accounted for the restore. */
mtype state = absent;
bool assumed = false;
bool after_declaration = false;

/* The backup, and the recovery. */
mtype saved = absent;
bool restored = false;
bool declared = false;
byte began = 0;

/* The world. */
byte now = 0;
byte stated = UNSTATED;
bool sent = false;
byte charges = 0;
bool last_call_sold = false; /* what an operator finds out about the last call on record */
bool saved_call_sold = false;

#define CHARGED_ONCE (charges <= 1)

inline laws() {
	assert(CHARGED_ONCE)
}

#ifdef BUG_FUTURE_TIME_ACCEPTED
#define VALID true
#else
#define VALID (stated == UNSTATED || stated <= now + SKEW)
#endif

#ifdef BUG_NO_ALLOWANCE_FOR_SKEW
#define STATED_LATER (stated != UNSTATED && stated > began)
#else
#define STATED_LATER (stated != UNSTATED && stated > began + SKEW)
#endif

#ifdef BUG_DECLARATION_OUTWEIGHS_TIME
#define IS_NEW (after_declaration || STATED_LATER)
#else
#define IS_NEW (stated > began && (after_declaration || STATED_LATER))
#endif

/* A lost order that states a time from before the recovery may be repeated even after the declaration. */
#ifdef LIMIT_DECLARED_EARLY
#define MAY_DECLARE true
#else
#define MAY_DECLARE (!sent || state != absent || stated <= began)
#endif

inline accept() {
	state = pending; sent = true; after_declaration = declared
}

inline claim() {
	if
	:: restored && !assumed && !IS_NEW -> assumed = true; state = in_review; last_call_sold = charges > 0
	:: else ->
		if
		:: charges++; state = purchased
		:: charges++; state = in_review; last_call_sold = true
		:: state = in_review; last_call_sold = false
		fi
	fi;
	laws()
}

/* The verdict is true of the calls on record, and knows of no others. */
inline settle() {
	state = (last_call_sold -> purchased : pending); assumed = restored
}

inline restore() {
	restored = true; began = now; state = saved; last_call_sold = saved_call_sold;
#ifndef BUG_REVIEW_NOT_REOPENED
	state = (state == in_review -> pending : state)
#endif
}

active proctype World() {
	if
	:: select(stated : 0 .. END)
	:: skip
	fi;
end:
	do
	:: atomic { now < END -> now++ }
	:: atomic { state == absent && VALID -> accept() }
	:: atomic { state == pending -> claim() }
	:: atomic { state == in_review -> settle() }
	:: atomic { !restored -> saved = state; saved_call_sold = last_call_sold }
	:: atomic { !restored -> restore() }
	:: atomic { restored && !declared && MAY_DECLARE -> declared = true }
#ifdef LIMIT_TIME_OF_RETRY
	:: atomic { state == absent -> stated = now }
#endif
	od
}
