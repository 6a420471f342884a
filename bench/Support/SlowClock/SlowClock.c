#define _GNU_SOURCE
#include "SlowClock.h"

#include <stdint.h>
#include <time.h>

#ifdef __GLIBC__
#include <dlfcn.h>
#include <stdatomic.h>
#include <sys/timerfd.h>

enum { billion = 1000000000 };

static int (*system_clock_gettime)(clockid_t, struct timespec *);
static int (*system_timerfd_settime)(int, int, const struct itimerspec *, struct itimerspec *);
static _Atomic int slowdown = 1;
/// The time of each clock at `slow_clock_start`.
static int64_t origins[CLOCK_BOOTTIME + 1];

__attribute__((constructor)) static void find_system_calls(void) {
  system_clock_gettime = dlsym(RTLD_NEXT, "clock_gettime");
  system_timerfd_settime = dlsym(RTLD_NEXT, "timerfd_settime");
}

static int64_t nanoseconds_of(struct timespec time) { return (int64_t)time.tv_sec * billion + time.tv_nsec; }

static struct timespec time_of(int64_t nanoseconds) {
  return (struct timespec){nanoseconds / billion, nanoseconds % billion};
}

int clock_gettime(clockid_t clock, struct timespec *time) {
  if (!system_clock_gettime) find_system_calls();
  int result = system_clock_gettime(clock, time), factor = slowdown;
  // The wall clock keeps its speed, because Dispatch passes its times to the kernel.
  if (result != 0 || factor == 1 || clock <= CLOCK_REALTIME || clock > CLOCK_BOOTTIME) return result;
  *time = time_of(origins[clock] + (nanoseconds_of(*time) - origins[clock]) / factor);
  return 0;
}

int timerfd_settime(int timer, int flags, const struct itimerspec *value, struct itimerspec *former) {
  struct itimerspec slowed = *value;
  int factor = slowdown;
  // SwiftNIO sets spans, and Dispatch sets times of the monotonic clock.
  int64_t origin = flags & TFD_TIMER_ABSTIME ? origins[CLOCK_MONOTONIC] : 0;
  int64_t span = nanoseconds_of(value->it_value) - origin;
  if (span > 0 && span < INT64_MAX / 2 / factor) slowed.it_value = time_of(origin + span * factor);
  return system_timerfd_settime(timer, flags, &slowed, former);
}

void slow_clock_start(int factor) {
  struct timespec now;
  for (clockid_t clock = 0; clock <= CLOCK_BOOTTIME; clock++) {
    if (system_clock_gettime(clock, &now) == 0) origins[clock] = nanoseconds_of(now);
  }
  slowdown = factor;
}

#else

void slow_clock_start(int factor) {}

#endif
