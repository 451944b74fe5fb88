#include "authorization/policy.h"

#include <absl/strings/match.h>

#include <algorithm>
#include <tuple>
#include <utility>

#include "base/parse_number.h"

namespace gantry::authorization {
namespace {

using Pattern = PolicyEntry::Pattern;
using Matches = std::vector<const PolicyEntry*>;

constexpr std::pair<std::string_view, Actions> kActionNames[] = {
    {"Pub", kPub},       {"Sub", kSub}, {"Create", kCreate}, {"Update", kUpdate},
    {"Delete", kDelete}, {"Get", kGet}, {"List", kList}};
constexpr std::pair<std::string_view, Resource> kResourceNames[] = {
    {"Topic", Resource::topic}, {"Group", Resource::group}, {"Cluster", Resource::cluster}};

bool is_same_word(std::string_view a, std::string_view b) {
  return absl::EqualsIgnoreCase({a.data(), a.size()}, {b.data(), b.size()});
}

// Big-endian, so that the arrays compare as the numbers do.
std::array<std::uint8_t, 16> as_number(const wire::Host& host) {
  if (host.v6) return host.address;
  std::array<std::uint8_t, 16> number{};
  std::copy_n(host.address.begin(), 4, number.end() - 4);
  return number;
}

bool matches(const PolicyEntry& entry, const wire::Host& address, const Need& need, std::string_view name) {
  if ((entry.actions & need.actions) == 0) return false;
  if (entry.pattern != Pattern::any && entry.resource != need.resource) return false;
  if (need.is_exact && entry.allows && entry.pattern != Pattern::literal) return false;
  if (entry.pattern == Pattern::literal && name != entry.name) return false;
  if (entry.pattern == Pattern::prefix && !name.starts_with(entry.name)) return false;
  return !entry.sources ||
         std::ranges::any_of(*entry.sources, [&](const AddressRange& range) { return range.contains(address); });
}

auto rank_of(const PolicyEntry* entry) {
  return std::tuple(entry->pattern, -static_cast<std::ptrdiff_t>(entry->name.size()), entry->allows);
}

// Before 5.4.0 a shorter prefix comes first, Allow wins a tie, and the relation is not symmetric.
bool is_before_in_legacy_order(const PolicyEntry& a, const PolicyEntry& b) {
  if ((a.pattern == Pattern::any) != (b.pattern == Pattern::any)) return b.pattern == Pattern::any;
  if (a.pattern != b.pattern && a.pattern != Pattern::any_name) return true;
  if (a.pattern == Pattern::prefix && a.name.size() != b.name.size()) return a.name.size() < b.name.size();
  return a.allows && !b.allows;
}

// With such a relation the winner depends on the sorting algorithm. Java sorts a short list by taking its leading run,
// and inserting the other elements by binary search.
bool allows_in_legacy_order(Matches entries) {
  constexpr std::size_t kShortListMax = 31;
  if (entries.size() > kShortListMax) return false;
  const auto is_before = [](const PolicyEntry* a, const PolicyEntry* b) { return is_before_in_legacy_order(*a, *b); };
  const bool descends = is_before(entries[1], entries[0]);
  auto next = entries.begin() + 2;
  while (next != entries.end() && is_before(next[0], next[-1]) == descends) ++next;
  if (descends) std::reverse(entries.begin(), next);
  for (; next != entries.end(); ++next) {
    auto low = entries.begin();
    for (auto high = next; low < high;) {
      const auto middle = low + (high - low) / 2;
      if (is_before(*next, *middle)) {
        high = middle;
      } else {
        low = middle + 1;
      }
    }
    std::rotate(low, next, next + 1);
  }
  return entries.front()->allows;
}

}  // namespace

Actions action_named(std::string_view name) {
  for (const auto& [known, action] : kActionNames) {
    if (is_same_word(name, known)) return action;
  }
  return is_same_word(name, "All") ? kAll : 0;
}

std::string to_string(const Need& need) {
  if (need.resource == Resource::administration) return "the rights of a super user";
  std::vector<std::string_view> actions;
  for (const auto& [name, action] : kActionNames) {
    if ((need.actions & action) != 0) actions.push_back(name);
  }
  const auto* kind = std::ranges::find(kResourceNames, need.resource, &std::pair<std::string_view, Resource>::second);
  return fmt::format("{} on {}:{}{}", fmt::join(actions, " or "), kind->first, need.name,
                     need.is_exact ? " by name, without a wildcard" : "");
}

std::optional<AddressRange> AddressRange::parse(std::string_view text) {
  const std::string_view address = text.substr(0, text.find('/'));
  const auto host =
      wire::parse_host(address.contains(':') ? fmt::format("[{}]:0", address) : fmt::format("{}:0", address));
  if (!host) return std::nullopt;
  const unsigned bits = host->v6 ? 128 : 32;
  unsigned prefix_bits = bits;
  if (address.size() < text.size() && !parse_number(text.substr(address.size() + 1), prefix_bits)) return std::nullopt;
  if (prefix_bits > bits) return std::nullopt;
  AddressRange range;
  range.first_ = range.last_ = as_number(*host);
  for (unsigned bit = 0; bit < bits - prefix_bits; ++bit) {
    const auto mask = static_cast<std::uint8_t>(1U << (bit % 8));
    range.first_[15 - (bit / 8)] &= static_cast<std::uint8_t>(~mask);
    range.last_[15 - (bit / 8)] |= mask;
  }
  return range;
}

bool AddressRange::contains(const wire::Host& address) const {
  const auto number = as_number(address);
  return first_ <= number && number <= last_;
}

std::optional<PolicyEntry> PolicyEntry::of_resource(std::string_view key) {
  if (key == "*") return PolicyEntry{};
  const std::size_t colon = key.find(':');
  if (colon == std::string_view::npos) return std::nullopt;
  const std::string_view name = key.substr(colon + 1);
  for (const auto& [kind, resource] : kResourceNames) {
    if (!is_same_word(key.substr(0, colon), kind)) continue;
    if (name == "*") return PolicyEntry{.pattern = Pattern::any_name, .resource = resource};
    if (!name.ends_with('*'))
      return PolicyEntry{.pattern = Pattern::literal, .resource = resource, .name = std::string(name)};
    return PolicyEntry{
        .pattern = Pattern::prefix, .resource = resource, .name = std::string(name.substr(0, name.find('*')))};
  }
  return std::nullopt;
}

Decision decide(const Policy& policy, const wire::Host& address, const Need& need) {
  if (need.is_legacy && !policy.is_legacy) return Decision::allow;
  if (need.resource == Resource::administration) return Decision::no_match;
  const std::string_view name = need.resource == Resource::cluster ? policy.cluster : need.name;
  for (const auto* entries : {&policy.custom, &policy.defaults}) {
    Matches found;
    for (const PolicyEntry& entry : *entries) {
      if (matches(entry, address, need, name)) found.push_back(&entry);
    }
    if (found.empty()) continue;
    if (std::ranges::all_of(found, &PolicyEntry::allows)) return Decision::allow;
    if (!std::ranges::min(found, {}, rank_of)->allows) return Decision::deny;
    return !policy.is_legacy || allows_in_legacy_order(std::move(found)) ? Decision::allow : Decision::deny;
  }
  return Decision::no_match;
}

}  // namespace gantry::authorization
