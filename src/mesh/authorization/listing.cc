#include "authorization/listing.h"

#include <boost/json/value.hpp>
#include <span>
#include <utility>

#include "base/json_members.h"
#include "wire/fastjson.h"

namespace gantry::authorization {
namespace {

namespace json = boost::json;

constexpr std::int16_t kBroker5_4_0 = 493;

// A broker sends no body for an empty list, or for what it does not have.
Result<json::value> parse_response(std::string_view text, json::kind kind, std::string_view what) {
  if (text.empty()) return json::value();
  auto value = wire::parse_fastjson(text, {.values_max = std::size_t{4} << 20});
  if (value && value->kind() == kind) return value;
  return fail(Errc::corrupt, "{} is not a JSON {} of at most 16 MiB", what,
              kind == json::kind::array ? "array" : "object");
}

bool is_super_user(const json::value& user) { return text_in(user, "userType") == "Super"; }

std::optional<PolicyEntry> parse_entry(const json::value& stored) {
  auto entry = PolicyEntry::of_resource(text_in(stored, "resource"));
  if (!entry) return std::nullopt;
  entry->allows = text_in(stored, "decision") == "Allow";
  for (const json::value& action : items_in(stored, "actions")) entry->actions |= action_named(json_string(action));
  const json::array& sources = items_in(stored, "sourceIps");
  if (!sources.empty()) entry->sources.emplace();
  for (const json::value& source : sources) {
    if (const auto range = AddressRange::parse(json_string(source))) {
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
  for (const json::value& policy : items_in(acl, "policies")) {
    if (text_in(policy, "policyType") != type) continue;
    for (const json::value& stored : items_in(policy, "entries")) {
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
  if (!users->is_array()) return names;
  for (const json::value& user : users->get_array()) {
    if (const auto name = text_in(user, "username"); !name.empty()) names.emplace(name, is_super_user(user));
  }
  return names;
}

Result<StoredUser> parse_user(const UserText& text) {
  const auto user = parse_response(text.user, json::kind::object, "the user");
  if (!user) return std::unexpected(user.error());
  const auto acl = parse_response(text.policy, json::kind::object, "the user's policy");
  if (!acl) return std::unexpected(acl.error());
  const json::value& status = member_in(*user, "userStatus");
  return StoredUser{
      .secret = std::string(text_in(*user, "password")),
      .is_super = is_super_user(*user),
      .is_disabled = !status.is_null() && json_string(status) != "enable",
      .policy = std::make_shared<const Policy>(parse_entries(*acl, "Custom"), parse_entries(*acl, "Default"),
                                               text.cluster, text.broker_version < kBroker5_4_0)};
}

}  // namespace gantry::authorization
