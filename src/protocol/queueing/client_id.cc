#include "queueing/client_id.h"

#include <optional>
#include <ranges>
#include <vector>

namespace gantry::queueing {
namespace {

std::vector<std::string_view> id_fields(std::string_view id, char separator) {
  std::vector<std::string_view> fields;
  for (const auto field : std::views::split(id, separator)) fields.emplace_back(field.begin(), field.end());
  return fields;
}

// The digits of "7", "7#123" or "7@STREAM". Empty for any other field.
std::string_view id_number(std::string_view field) {
  const std::string_view digits = field.substr(0, field.find_first_of("#@"));
  return digits.find_first_not_of("0123456789") == std::string_view::npos ? digits : std::string_view();
}

// The binder's IDs end with GROUP|PID or GROUP|PID|TIME.
std::optional<std::size_t> binder_pid_index(const std::vector<std::string_view>& fields) {
  constexpr std::size_t kPidDigitsMax = 7;
  const std::size_t last_digits = fields.size() < 2 ? 0 : id_number(fields.back()).size();
  if (last_digits == 0) return std::nullopt;
  const bool has_time = last_digits > kPidDigitsMax && !id_number(fields[fields.size() - 2]).empty();
  return fields.size() - (has_time ? 2 : 1);
}

}  // namespace

std::string shown_client_id(std::string_view client_id) {
  const auto fields = id_fields(client_id, '|');
  const std::size_t pid = binder_pid_index(fields).value_or(0);
  if (pid < 3) return std::string(client_id);
  // A secret can contain the separator, so everything between the access key and the group is hidden.
  return std::string(fields.front()) + "|***|" + std::string(fields[pid - 1].begin(), client_id.end());
}

std::string host_of_client(std::string_view client_id) { return std::string(client_id.substr(0, client_id.find('@'))); }

std::string pid_of_client(std::string_view client_id) {
  const auto fields = id_fields(client_id, '|');
  if (const auto pid = binder_pid_index(fields)) return std::string(id_number(fields[*pid]));
  // Older versions of rocketmq-spring put the name servers before the PID.
  const auto parts = id_fields(client_id, '@');
  for (std::size_t i = 1; i < parts.size(); ++i) {
    if (!id_number(parts[i]).empty()) return std::string(id_number(parts[i]));
  }
  return {};
}

}  // namespace gantry::queueing
