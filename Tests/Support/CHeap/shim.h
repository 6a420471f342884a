#include <stddef.h>

// heap_in_use returns the bytes that this process has allocated and not freed.
#ifdef __APPLE__
#include <malloc/malloc.h>

static inline size_t heap_in_use(void) { return mstats().bytes_used; }
#else
#include <malloc.h>

static inline size_t heap_in_use(void) {
  struct mallinfo2 heap = mallinfo2();
  return heap.uordblks + heap.hblkhd;
}
#endif
