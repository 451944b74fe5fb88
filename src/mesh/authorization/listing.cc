#include "authorization/listing.h"

#include <boost/json/value.hpp>
#include <span>
#include <utility>

#include "wire/fastjson.h"

namespace gantry::authorization {
namespace {

namespace json = boost::json;

constexpr std::int16_t kBroker5_4_0 = 493;

const json::value* member_of(const json::value& object, std::string_view name) {
  const json::value* member = object.is_object() ? object.get_object().if_contains(name) : nullptr;
  return member == nullptr || member->is_null() ? nullptr : member;
}

std::string_view text_of(const json::value* value) {
  return value != nullptr && value->is_string() ? std::string_view(value->get_string()) : std::string_view();
}

std::span<const json::value> elements_of(const json::value* value) {
  if (value == nullptr || !value->is_array()) return {};
  return {value->get_array().data(), value->get_array().size()};
}

// A broker sends no body for an empty list.
Result<json::value> parse_list(std::string_view text, std::string_view what) {
  if (text.empty()) return json::value(json::array());
  auto list = wire::parse_fastjson(text, {.values_max = std::size_t{4} << 20});
  if (list && list->is_array()) return list;
  return fail(Errc::corrupt, "the list of {} is not a JSON array of at most 16 MiB", what);
}

std::optional<PolicyEntry> parse_entry(const json::value& stored) {
  auto entry = PolicyEntry::of_resource(text_of(member_of(stored, "resource")));
  if (!entry) return std::nullopt;
  entry->allows = text_of(member_of(stored, "decision")) == "Allow";
  for (const json::value& action : elements_of(member_of(stored, "actions")))
    entry->actions |= action_named(text_of(&action));
  const auto sources = elements_of(member_of(stored, "sourceIps"));
  if (!sources.empty()) entry->sources.emplace();
  for (const json::value& source : sources) {
    if (const auto range = AddressRange::parse(text_of(&source))) {
      entry->sources->push_back(*range);
    } else if (!entry->allows) {  // It may mean any caller.
      entry->sources.reset();
      break;
    }
  }
  return entry;
}

// Brokers use only the first policy of each type.
std::vector<PolicyEntry> parse_entries(const json::value& acl, std::string_view type) {
  std::vector<PolicyEntry> entries;
  for (const json::value& policy : elements_of(member_of(acl, "policies"))) {
    if (text_of(member_of(policy, "policyType")) != type) continue;
    for (const json::value& stored : elements_of(member_of(policy, "entries"))) {
      if (auto entry = parse_entry(stored)) entries.push_back(std::move(*entry));
    }
    break;
  }
  return entries;
}

}  // namespace

Result<Listing> parse_listing(ListingText text) {
  const auto users = parse_list(text.users, "users");
  if (!users) return std::unexpected(users.error());
  const auto acls = parse_list(text.policies ? *text.policies : std::string_view(), "policies");
  if (!acls) return std::unexpected(acls.error());

  Listing listing{.text = std::move(text), .has_policies = !acls->get_array().empty()};
  const auto none = std::make_shared<const Policy>(
      Policy{.cluster = listing.text.cluster, .is_legacy = listing.text.broker_version < kBroker5_4_0});
  for (const json::value& user : users->get_array()) {
    const std::string_view name = text_of(member_of(user, "username"));
    const json::value* status = member_of(user, "userStatus");
    if (name.empty()) continue;
    listing.users[std::string(name)] = {.secret = std::string(text_of(member_of(user, "password"))),
                                        .is_super = text_of(member_of(user, "userType")) == "Super",
                                        .is_disabled = status != nullptr && text_of(status) != "enable",
                                        .policy = none};
  }
  for (const json::value& acl : acls->get_array()) {
    constexpr std::string_view kUserPrefix = "User:";
    const std::string_view subject = text_of(member_of(acl, "subject"));
    if (!subject.starts_with(kUserPrefix)) continue;
    const auto user = listing.users.find(subject.substr(kUserPrefix.size()));
    if (user == listing.users.end()) continue;
    user->second.policy = std::make_shared<const Policy>(parse_entries(acl, "Custom"), parse_entries(acl, "Default"),
                                                         none->cluster, none->is_legacy);
  }
  return listing;
}

}  // namespace gantry::authorization
