#include "authorization/caller.h"

#include <algorithm>

#include "authorization/request_rules.h"
#include "queueing/topic_names.h"

namespace gantry::authorization {
namespace {

// Brokers join names with '@' and spaces into keys, and replace bytes that are not UTF-8.
bool is_unambiguous_name(std::string_view name) {
  constexpr std::size_t kNameBytesMax = 512;
  return !name.empty() && name.size() <= kNameBytesMax &&
         std::ranges::all_of(name, [](char c) { return c > ' ' && c <= '~' && c != '@'; });
}

}  // namespace

void Caller::set_address(const wire::Host& address) {
  if (address == address_) return;
  address_ = address;
  forget_decisions();
}

void Caller::use(const std::shared_ptr<const Account>& account) {
  if (account == account_) return;
  account_ = account;
  barred_brokers_.reset();
  if (!account->barred_brokers.empty()) barred_brokers_ = {account, &account->barred_brokers};
  forget_decisions();
}

void Caller::forget_decisions() {
  last_published_.clear();
  published_.clear();
}

Result<void> Caller::authorize_one(const Need& need) const {
  for (const auto& policy : account_->policies) {
    if (!is_unambiguous_name(need.name))
      return fail(Errc::permission_denied, "{:?} is not the name of a topic or group", need.name.substr(0, 140));
    const Decision decision = decide(*policy, address_, need);
    if (decision == Decision::allow) continue;
    const std::string host = wire::to_string(address_);
    Need shown = need;
    if (need.resource == Resource::cluster) shown.name = policy->cluster;
    return fail(Errc::permission_denied, "User:{} has no permission from {}: the request needs {}, which {}", user(),
                host.substr(0, host.rfind(':')), to_string(shown),
                decision == Decision::deny ? "a policy denies" : "no policy allows");
  }
  return {};
}

Result<void> Caller::authorize(std::span<const Need> needs) {
  for (const Need& need : needs) {
    if (auto allowed = authorize_one(need); !allowed) return allowed;
  }
  // Only a request with a single need shows that this need is all that a send to the topic has.
  if (needs.size() != 1 || needs[0].actions != kPub || published_.size() >= kPublishedMax) return {};
  const Need& need = needs[0];
  if (need != need_of_topic(need.name, kPub) || !queueing::is_valid_topic(need.name)) return {};
  last_published_ = need.name;
  published_.insert(need.name);
  return {};
}

Result<void> Caller::authorize_stored(const wire::MessageView& message, Actions actions, std::string_view group) {
  // Half messages and delayed ones wait in system topics.
  const std::string_view topic = queueing::is_system_topic(message.topic)
                                     ? message.property(wire::property::kRealTopic).value_or(message.topic)
                                     : message.topic;
  if (authorize_one(need_of_origin(topic, actions, group))) return {};
  // Apache checks a lookup in a retry topic under the topic's own name.
  if ((actions & kGet) != 0 && authorize_one({Resource::topic, std::string(topic), kGet})) return {};
  return fail(Errc::permission_denied, "User:{} has no permission for the topic of the message at offset {}", user(),
              message.physical_offset);
}

}  // namespace gantry::authorization
