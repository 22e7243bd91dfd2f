// Stands between a program and the system's clock, and makes it wrong by as many nanoseconds as the
// file CLOCK_OFFSET holds: in all its processes at once, and whenever that changes. Durations are
// measured as before.
//
// Postgres reads its clock in signal handlers too. So nothing here allocates, locks or calls the
// system once a program has started.

#define _GNU_SOURCE
#include <dlfcn.h>
#include <fcntl.h>
#include <stdint.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <sys/time.h>
#include <time.h>
#include <unistd.h>

#define SECOND 1000000000

static const volatile int64_t *offset;
static int (*right)(clockid_t, struct timespec *);

__attribute__((constructor)) static void begin(void) {
	const char *path = getenv("CLOCK_OFFSET");
	int file = path ? open(path, O_RDONLY) : -1;
	void *shared = mmap(NULL, sizeof *offset, PROT_READ, MAP_SHARED, file, 0);
	right = (int (*)(clockid_t, struct timespec *))dlsym(RTLD_NEXT, "clock_gettime");
	if (shared == MAP_FAILED || !right)
		abort();
	close(file);
	offset = shared;
}

int clock_gettime(clockid_t clock, struct timespec *now) {
	if (!offset) // Another library begins before this one does.
		begin();
	int failed = right(clock, now);
	if (failed || (clock != CLOCK_REALTIME && clock != CLOCK_REALTIME_COARSE))
		return failed;
	int64_t wrong = *offset + now->tv_nsec;
	now->tv_sec += wrong / SECOND;
	now->tv_nsec = wrong % SECOND;
	if (now->tv_nsec < 0) {
		now->tv_sec--;
		now->tv_nsec += SECOND;
	}
	return 0;
}

int gettimeofday(struct timeval *restrict now, void *restrict zone) {
	(void)zone;
	struct timespec precise;
	if (clock_gettime(CLOCK_REALTIME, &precise))
		return -1;
	now->tv_sec = precise.tv_sec;
	now->tv_usec = precise.tv_nsec / 1000;
	return 0;
}

time_t time(time_t *now) {
	struct timespec precise;
	if (clock_gettime(CLOCK_REALTIME, &precise))
		return -1;
	if (now)
		*now = precise.tv_sec;
	return precise.tv_sec;
}
