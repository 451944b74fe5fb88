#include "base/invariant.h"

#include <fmt/format.h>

#include <array>
#include <atomic>
#include <bit>
#include <cstdio>
#include <cstdlib>
#include <functional>
#include <string>

namespace gantry {
namespace {

std::atomic<std::uint64_t> internal_errors{0};
std::atomic<void (*)(std::string_view)> internal_error_log{nullptr};
std::atomic<int> expecting_tests{0};

// Counts failures by place, so that one noisy place does not hide the first failure of another.
std::uint64_t count_failure_at(std::string_view file, std::uint32_t line) {
  static std::array<std::atomic<std::uint64_t>, 256> failures{};
  return ++failures[(std::hash<std::string_view>{}(file) + line) % failures.size()];
}

}  // namespace

void report_internal_error(std::string_view what, std::source_location where) {
  ++internal_errors;
  std::string_view file = where.file_name();
  if (const auto root = file.rfind("src/"); root != std::string_view::npos) file.remove_prefix(root);
  const auto text = [&] { return fmt::format("internal error at {}:{}: {}", file, where.line(), what); };
  if (const auto log = internal_error_log.load()) {
    if (std::has_single_bit(count_failure_at(file, where.line()))) log(text() + "; please report this bug");
    return;
  }
  (void)std::fputs((text() + "\n").c_str(), stderr);
  if (expecting_tests == 0) std::abort();
}

std::uint64_t internal_error_count() { return internal_errors; }

void survive_internal_errors(void (*log)(std::string_view line)) { internal_error_log = log; }

ExpectedInternalErrors::ExpectedInternalErrors() { ++expecting_tests; }

ExpectedInternalErrors::~ExpectedInternalErrors() { --expecting_tests; }

}  // namespace gantry
