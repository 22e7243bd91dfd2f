/* One order, and a server that restarts without a witness. The restart may have put a backup back.
 *
 * The order asks the carrier for its label before it buys or is withdrawn. A match gives it that label and stops purchases. The
 * response can take so long that another attempt takes the lease over. This model allows a miss or an error only if nothing was lost.
 *
 * Each BUG_ removes a safeguard, and each LIMIT_ breaks an assumption. */

mtype = { pending, purchased, withdrawn, unasked, open, missed, matched };

/* The database and its backup. */
mtype state = pending, saved_state = pending;
mtype question = unasked, saved_question = unasked;
bool alarm = false;

/* The world. in_flight is true while the carrier has yet to respond, and late if that is to an attempt that has lost its lease. */
byte restarts = 0;
byte charges = 0;
bool lost = false;
bool in_flight = false, late = false;
bool foreign = false; /* Another installation has a label under the same reference. */

#define CHARGED_ONCE (charges <= 1)
#define ALARM_IS_TRUE (!alarm || lost)
#define NO_LABEL_LEFT_BEHIND (state != withdrawn || charges == 0)

inline laws() {
	assert(CHARGED_ONCE);
	assert(ALARM_IS_TRUE);
	assert(NO_LABEL_LEFT_BEHIND)
}

#ifdef LIMIT_MISS
#define MAY_FAIL true
#else
#define MAY_FAIL (!lost)
#endif

#ifdef BUG_NO_WAIT
#define ANSWERED (question != unasked && question != matched)
#else
#define ANSWERED (question == missed)
#endif

#ifdef BUG_WITHDRAWN_UNASKED
#define MAY_WITHDRAW true
#else
#define MAY_WITHDRAW (restarts == 0 || ANSWERED)
#endif

inline ask() {
	question = open; in_flight = true
}

inline answer() {
	in_flight = false;
	if
	:: charges > 0 || foreign -> question = matched; alarm = true
	:: MAY_FAIL -> question = missed
	fi;
	laws()
}

inline answer_late() {
	late = false;
#ifdef BUG_LATE_RESPONSE_COUNTS
	alarm = alarm || charges > 0;
#endif
	laws()
}

inline buy() {
	charges++; state = purchased;
	laws()
}

inline restore() {
	restarts++; in_flight = false;
	if
	:: lost = lost || state == purchased && saved_state == pending; state = saved_state; question = saved_question
	:: skip
	fi;
#ifdef BUG_OLD_QUESTION_COUNTS
	question = (question == open -> unasked : question)
#else
	question = (question == matched -> matched : unasked)
#endif
}

active proctype World() {
#ifdef BUG_NO_NAME
	foreign = true;
#endif
end:
	do
	:: atomic { state == pending && restarts > 0 && question == unasked -> ask() }
	:: atomic { in_flight -> answer() }
	:: atomic { in_flight -> in_flight = false; late = true; question = unasked }
	:: atomic { late -> answer_late() }
#ifdef WITHDRAWS
	:: atomic { state == pending && MAY_WITHDRAW -> state = withdrawn; laws() }
#endif
	:: atomic { state == pending && (restarts == 0 || ANSWERED) -> buy() }
	:: atomic { state == pending && question == matched -> state = purchased }
	:: atomic { saved_state = state; saved_question = question }
	:: atomic { restarts < 2 -> restore() }
	od
}
