// With LD_PRELOAD, this adds the seconds in the file $CLOCK_SHIFT_FILE to a process's clocks. The file has one 64-bit
// number, which may change at any time. libfaketime cannot do this: it allocates while mimalloc reads the clock.
#define _GNU_SOURCE
#include <dlfcn.h>
#include <fcntl.h>
#include <pthread.h>
#include <stdint.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <sys/syscall.h>
#include <unistd.h>

static const int64_t no_shift_s = 0;
static const volatile int64_t* shift_s = &no_shift_s;

__attribute__((constructor)) static void map_shift(void) {
  const int file = open(getenv("CLOCK_SHIFT_FILE"), O_RDONLY);
  shift_s = mmap(NULL, sizeof *shift_s, PROT_READ, MAP_SHARED, file, 0);
  if (shift_s == MAP_FAILED) abort();
  close(file);
}

int clock_gettime(clockid_t clock, struct timespec* time) {
  const int result = (int)syscall(SYS_clock_gettime, clock, time);
  if (clock >= 0 && clock != CLOCK_PROCESS_CPUTIME_ID && clock != CLOCK_THREAD_CPUTIME_ID) time->tv_sec += *shift_s;
  return result;
}

// The kernel compares this deadline with its own clock.
int pthread_cond_clockwait(pthread_cond_t* condition, pthread_mutex_t* mutex, clockid_t clock,
                           const struct timespec* deadline) {
  __typeof__(pthread_cond_clockwait)* original = dlsym(RTLD_NEXT, "pthread_cond_clockwait");
  const struct timespec unshifted = {deadline->tv_sec - *shift_s, deadline->tv_nsec};
  return original(condition, mutex, clock, &unshifted);
}
