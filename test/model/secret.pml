/* One order at an account whose secret changes. Secrets 0 and 1 belong to one customer of the carrier, and secret 2 to another.
 *
 * intent.pml shows that a miss after the quiet period, or a repeated key, is safe at one customer. Here each is one step, which
 * sees only the charges of the present secret's customer.
 *
 * Each BUG_ removes a safeguard. */

#define CUSTOMER(secret) (secret / 2)

mtype = { pending, in_doubt, purchased };

mtype state = pending;
byte secret = 0, called_with = 0;

/* sold_under says which secrets have bought the labels of other orders. proved is true once the present secret has shown one. */
bool sold_under[3];
bool proved = false;

byte charges[2];

#define CHARGED_ONCE (charges[0] + charges[1] <= 1)

inline laws() {
	assert(CHARGED_ONCE)
}

#ifdef BUG_CHANGE_IGNORED
#define TRUSTED true
#else
#define TRUSTED (secret == called_with || proved)
#endif

#ifdef BUG_ANY_LABEL_PROVES
#define KNOWN(under) sold_under[under]
#else
#define KNOWN(under) (sold_under[under] && under == called_with)
#endif

#define SHOWS(under) (KNOWN(under) && CUSTOMER(under) == CUSTOMER(secret))

inline buy() {
	called_with = secret; proved = false;
	if
	:: charges[CUSTOMER(secret)]++; state = purchased
	:: charges[CUSTOMER(secret)]++; state = in_doubt
	:: state = in_doubt
	fi;
	laws()
}

inline prove() {
	proved = SHOWS(0) || SHOWS(1) || SHOWS(2)
}

active proctype World() {
end:
	do
	:: atomic { state == pending -> buy() }
	:: atomic { state == in_doubt && charges[CUSTOMER(secret)] > 0 -> state = purchased }
	:: atomic { state == in_doubt && charges[CUSTOMER(secret)] == 0 && TRUSTED -> state = pending }
	:: atomic { state == in_doubt -> prove() }
	:: atomic { sold_under[secret] = true }
	:: atomic { secret = (secret + 1) % 3; proved = false }
	od
}
