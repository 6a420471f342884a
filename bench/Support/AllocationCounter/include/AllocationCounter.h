#ifndef ALLOCATION_COUNTER_H
#define ALLOCATION_COUNTER_H

#include <stdbool.h>
#include <stdint.h>

/// Whether allocations can be counted on this platform. Only glibc makes it possible.
bool allocation_counter_is_available(void);

/// Forgets what was counted and begins to count the calling thread's allocations.
void allocation_counter_start(void);

/// Ends counting. Returns how often malloc, calloc, realloc, aligned_alloc, memalign or posix_memalign was called.
int64_t allocation_counter_stop(void);

/// The number of bytes that were allocated between the last start and stop, less those that were freed.
int64_t allocation_counter_bytes(void);

/// Begins to count the allocations of all threads, also of threads that start later. Counting never ends: to measure a
/// piece of work, compare the counts before and after it.
void allocation_counter_start_process(void);

/// How often any thread has allocated since `allocation_counter_start_process`.
int64_t allocation_counter_process(void);

/// The processor time that the calling thread has used, in nanoseconds. The time of other processes does not count.
int64_t thread_cpu_nanoseconds(void);

#endif
