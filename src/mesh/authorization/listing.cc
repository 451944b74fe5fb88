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

// A broker sends no body for an empty list, or for what it does not have.
Result<json::value> parse_response(std::string_view text, json::kind kind, std::string_view what) {
  if (text.empty()) return json::value();
  auto value = wire::parse_fastjson(text, {.values_max = std::size_t{4} << 20});
  if (value && value->kind() == kind) return value;
  return fail(Errc::corrupt, "{} is not a JSON {} of at most 16 MiB", what,
              kind == json::kind::array ? "array" : "object");
}

bool is_super_user(const json::value& user) { return text_of(member_of(user, "userType")) == "Super"; }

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

Result<UserNames> parse_user_names(std::string_view text) {
  const auto users = parse_response(text, json::kind::array, "the list of users");
  if (!users) return std::unexpected(users.error());
  UserNames names;
  for (const json::value& user : elements_of(&*users)) {
    if (const auto name = text_of(member_of(user, "username")); !name.empty()) names.emplace(name, is_super_user(user));
  }
  return names;
}

Result<StoredUser> parse_user(const UserText& text) {
  const auto user = parse_response(text.user, json::kind::object, "the user");
  if (!user) return std::unexpected(user.error());
  const auto acl = parse_response(text.policy, json::kind::object, "the user's policy");
  if (!acl) return std::unexpected(acl.error());
  const json::value* status = member_of(*user, "userStatus");
  return StoredUser{
      .secret = std::string(text_of(member_of(*user, "password"))),
      .is_super = is_super_user(*user),
      .is_disabled = status != nullptr && text_of(status) != "enable",
      .policy = std::make_shared<const Policy>(parse_entries(*acl, "Custom"), parse_entries(*acl, "Default"),
                                               text.cluster, text.broker_version < kBroker5_4_0)};
}

}  // namespace gantry::authorization
