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
    const bool is_publish = need.resource == Resource::topic && need.actions == kPub;
    if (!is_publish || published_.size() >= kPublishedMax || !queueing::is_valid_topic(need.name)) continue;
    last_published_ = need.name;
    published_.insert(need.name);
  }
  return {};
}

Result<void> Caller::authorize_stored(const wire::MessageView& message, Actions actions, std::string_view group) {
  // Half messages and delayed ones wait in system topics.
  const std::string_view topic = queueing::is_system_topic(message.topic)
                                     ? message.property(wire::property::kRealTopic).value_or(message.topic)
                                     : message.topic;
  if (authorize_one(need_of_topic(topic, actions, group)) ||
      authorize_one({Resource::topic, std::string(topic), actions}))
    return {};
  return fail(Errc::permission_denied, "User:{} has no permission for the topic of the message at offset {}", user(),
              message.physical_offset);
}

}  // namespace gantry::authorization
