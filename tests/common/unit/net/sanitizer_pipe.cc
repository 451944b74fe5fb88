// Lets the sanitizers work while a test has used up the process's descriptors.
//
// The check of an object's dynamic type opens a pipe to find out whether its vtable is readable. If that fails, it
// reports an invalid object. This replacement lifts the limit of open files for that call alone.
#ifdef __SANITIZE_ADDRESS__
#include <sys/resource.h>
#include <unistd.h>

extern "C" int pipe(int ends[2]) noexcept {
  rlimit limit{};
  getrlimit(RLIMIT_NOFILE, &limit);
  const rlimit lifted{limit.rlim_max, limit.rlim_max};
  setrlimit(RLIMIT_NOFILE, &lifted);
  const int result = pipe2(ends, 0);
  setrlimit(RLIMIT_NOFILE, &limit);
  return result;
}
#endif
