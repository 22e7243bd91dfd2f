/* One order, and a server that restarts without a witness. The restart may have put a backup back.
 *
 * The order asks the carrier for its label before it buys. A match gives it that label and stops purchases. The response can
 * take so long that the order stops waiting, which this model allows only if nothing was lost, as it does a miss or an error.
 *
 * Each BUG_ removes a safeguard, and each LIMIT_ breaks an assumption. */

mtype = { pending, purchased, unasked, open, missed, matched, expired };

/* The database and its backup. */
mtype state = pending, saved_state = pending;
mtype question = unasked, saved_question = unasked;
bool alarm = false;

/* The world. in_flight is true while the carrier has yet to respond. */
byte restarts = 0;
byte charges = 0;
bool lost = false;
bool in_flight = false;
bool foreign = false; /* Another installation has a label under the same reference. */

#define CHARGED_ONCE (charges <= 1)
#define ALARM_IS_TRUE (!alarm || lost)

inline laws() {
	assert(CHARGED_ONCE);
	assert(ALARM_IS_TRUE)
}

#ifdef LIMIT_MISS
#define MAY_FAIL true
#else
#define MAY_FAIL (!lost)
#endif

#ifdef BUG_NO_WAIT
#define ANSWERED (question != unasked && question != matched)
#else
#define ANSWERED (question == missed || question == expired)
#endif

#ifdef BUG_LATE_RESPONSE_COUNTS
#define COUNTS true
#else
#define COUNTS (question == open)
#endif

inline ask() {
	question = open; in_flight = true
}

inline answer() {
	in_flight = false;
	if
	:: COUNTS && (charges > 0 || foreign) -> question = matched; alarm = true
	:: COUNTS && MAY_FAIL -> question = missed
	:: else
	fi;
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
	:: atomic { question == open && MAY_FAIL -> question = expired }
	:: atomic { state == pending && (restarts == 0 || ANSWERED) -> buy() }
	:: atomic { state == pending && question == matched -> state = purchased }
	:: atomic { saved_state = state; saved_question = question }
	:: atomic { restarts < 2 -> restore() }
	od
}
