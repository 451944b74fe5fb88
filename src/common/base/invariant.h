// Reports bugs in Gantry itself: a broken invariant, or an exception that escaped from a handler.
//
// By default an internal error aborts the process, so no test or fuzzer can miss it. The `gantry` program logs it and
// counts it in gantry_internal_errors_total instead. Bad input and failing peers are not internal errors: they are
// returned as a Result. Every function here may be called from any thread.
#pragma once

#include <cstdint>
#include <source_location>
#include <string_view>

namespace gantry {

// Counts an internal error, and logs it with its place in the source. A place that keeps failing is logged on its
// first, second, fourth, eighth failure and so on.
[[gnu::cold]] void report_internal_error(std::string_view what,
                                         std::source_location where = std::source_location::current());

// Returns `holds`, and reports an internal error if it is false. `statement` says what should be true. Use the result
// to take the safe path in production:
//
//   if (!invariant(offset <= end, "a commit is not past the end of its queue")) return;
inline bool invariant(bool holds, const char* statement, std::source_location where = std::source_location::current()) {
  if (!holds) [[unlikely]] {
    report_internal_error(statement, where);
  }
  return holds;
}

// The number of internal errors since the process started.
std::uint64_t internal_error_count();

// Makes internal errors survivable: from now on they are passed to `log`, and the process continues.
void survive_internal_errors(void (*log)(std::string_view line));

// For tests that cause internal errors on purpose. While an instance exists, they do not abort the process.
class ExpectedInternalErrors {
 public:
  ExpectedInternalErrors();
  ~ExpectedInternalErrors();
  ExpectedInternalErrors(const ExpectedInternalErrors&) = delete;
  ExpectedInternalErrors& operator=(const ExpectedInternalErrors&) = delete;

  std::uint64_t count() const { return internal_error_count() - before_; }

 private:
  std::uint64_t before_ = internal_error_count();
};

}  // namespace gantry
