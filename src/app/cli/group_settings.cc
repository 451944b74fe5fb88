#include "cli/group_settings.h"

#include <algorithm>
#include <boost/json/array.hpp>
#include <chrono>
#include <utility>

#include "base/parse_number.h"
#include "cli/values.h"
#include "queueing/lite_topics.h"

namespace gantry::cli {
namespace {

// A consumer delays a retry by changing its invisible time, whose limit is 12 hours.
Result<std::int64_t> parse_group_time_ms(std::string_view flag, const std::string& text) {
  const auto time = parse_duration(text);
  if (!time) return std::unexpected(in_context(flag, time.error()));
  if (*time < std::chrono::milliseconds(1) || *time > std::chrono::hours(12))
    return fail(Errc::invalid_argument, "{}: expected 1ms to 12h, got {}", flag, text);
  return time->count() / 1'000;
}

Result<wire::GroupRetryPolicy> parse_retry_delays(const std::vector<std::string>& texts) {
  wire::CustomizedRetryPolicy delays;
  for (const std::string& text : texts) {
    const auto ms = parse_group_time_ms("--retry-delays", text);
    if (!ms) return std::unexpected(ms.error());
    delays.next.push_back(*ms);
  }
  return wire::GroupRetryPolicy{.customized_retry_policy = std::move(delays)};
}

Result<wire::GroupRetryPolicy> parse_retry_backoff(const std::vector<std::string>& texts) {
  const auto invalid =
      fail(Errc::invalid_argument, "--retry-backoff: expected FIRST,MAX or FIRST,MAX,FACTOR, such as 1s,10m,2");
  if (texts.size() != 2 && texts.size() != 3) return invalid;
  const auto first_ms = parse_group_time_ms("--retry-backoff", texts[0]);
  if (!first_ms) return std::unexpected(first_ms.error());
  const auto max_ms = parse_group_time_ms("--retry-backoff", texts[1]);
  if (!max_ms) return std::unexpected(max_ms.error());
  const std::int32_t factor = texts.size() == 2 ? 2 : parse_number<std::int32_t>(texts[2]).value_or(0);
  if (factor < 1 || *max_ms < *first_ms) return invalid;
  return wire::GroupRetryPolicy{.exponential_retry_policy = wire::ExponentialRetryPolicy{*first_ms, *max_ms, factor},
                                .type = "EXPONENTIAL"};
}

Result<std::map<std::string, std::string>> lite_attribute_changes(const wire::SubscriptionGroupConfig& current,
                                                                  const GroupSettings& settings) {
  namespace attribute = queueing::attribute;
  std::map<std::string, std::string> changes;
  const auto set = [&changes](const char* key, const std::string& value) { changes[fmt::format("+{}", key)] = value; };
  if (!settings.lite_parent.empty()) set(attribute::kLiteParent, settings.lite_parent);
  if (settings.lite_mode.empty()) return changes;
  if (settings.lite_parent.empty() && !current.attributes.contains(attribute::kLiteParent))
    return fail(Errc::invalid_argument, "--lite-mode needs --lite-parent");
  set(attribute::kLiteModel, settings.lite_mode == "exclusive" ? "Exclusive" : "Shared");
  if (settings.lite_mode == "all") {
    set(attribute::kLiteWildcard, "true");
  } else if (current.attributes.contains(attribute::kLiteWildcard)) {
    changes[fmt::format("-{}", attribute::kLiteWildcard)] = "";
  }
  return changes;
}

boost::json::value retry_policy_json(const wire::GroupRetryPolicy& policy) {
  if (policy.type == "EXPONENTIAL") {
    const auto backoff = policy.exponential_retry_policy.value_or(wire::ExponentialRetryPolicy{});
    return boost::json::object{{"first_ms", backoff.initial}, {"max_ms", backoff.max}, {"factor", backoff.multiplier}};
  }
  if (!policy.customized_retry_policy) return "default";
  const std::vector<std::int64_t>& delays = policy.customized_retry_policy->next;
  return boost::json::object{{"delays_ms", boost::json::array(delays.begin(), delays.end())}};
}

}  // namespace

void add_group_settings(CLI::App& command, GroupSettings& settings) {
  auto* ordered =
      command.add_flag("--ordered", settings.is_ordered, "deliver FIFO messages to gRPC consumers in order");
  command.add_flag("--unordered", settings.is_unordered, "undo --ordered")->excludes(ordered);
  command.add_option("--retries", settings.retries, "retries before a message becomes a dead letter (default: 16)")
      ->check(CLI::Range(0, 1'000'000).description(""));
  auto* delays =
      command.add_option("--retry-delays", settings.retry_delays, "delay before each retry; the last one repeats")
          ->delimiter(',')
          ->allow_extra_args(false)
          ->type_name("TIME,...");
  command
      .add_option("--retry-backoff", settings.retry_backoff, "exponential delays between retries (default factor: 2)")
      ->delimiter(',')
      ->allow_extra_args(false)
      ->type_name("FIRST,MAX[,FACTOR]")
      ->excludes(delays);
  command
      .add_option("--consume-timeout", settings.consume_timeout,
                  "how long a message that is not renewed stays with a push consumer (default: 15m)")
      ->type_name("TIME");
  add_topic(command, "--lite-parent", settings.lite_parent,
            "make it a lite group, which reads lite topics of this topic");
  command
      .add_option("--lite-mode", settings.lite_mode,
                  "shared; exclusive: a subscriber displaces the previous one; all: read every lite topic")
      ->check(CLI::IsMember({"shared", "exclusive", "all"}));
}

Result<wire::SubscriptionGroupConfig> changed_group(wire::SubscriptionGroupConfig current,
                                                    const GroupSettings& settings) {
  if (settings.is_ordered || settings.is_unordered) current.consume_message_orderly = settings.is_ordered;
  current.retry_max_times = settings.retries.value_or(current.retry_max_times);
  if (!settings.retry_delays.empty() || !settings.retry_backoff.empty()) {
    auto policy = settings.retry_delays.empty() ? parse_retry_backoff(settings.retry_backoff)
                                                : parse_retry_delays(settings.retry_delays);
    if (!policy) return std::unexpected(policy.error());
    current.group_retry_policy = std::move(*policy);
  }
  if (!settings.consume_timeout.empty()) {
    const auto ms = parse_group_time_ms("--consume-timeout", settings.consume_timeout);
    if (!ms) return std::unexpected(ms.error());
    if (*ms % 60'000 != 0) return fail(Errc::invalid_argument, "--consume-timeout: expected whole minutes, such as 5m");
    current.consume_timeout_minute = static_cast<std::int32_t>(*ms / 60'000);
  }
  auto changes = lite_attribute_changes(current, settings);
  if (!changes) return std::unexpected(changes.error());
  current.attributes = std::move(*changes);
  return current;
}

void copy_attributes(const wire::SubscriptionGroupConfig& model, wire::SubscriptionGroupConfig& request) {
  for (const auto& [key, value] : model.attributes) {
    if (request.attributes.erase("-" + key) == 0) request.attributes.try_emplace("+" + key, value);
  }
}

bool is_applied(const wire::SubscriptionGroupConfig& request, const wire::SubscriptionGroupConfig& stored) {
  const auto has_change = [&stored](const auto& change) {
    return stored.attributes.contains(change.first.substr(1)) == change.first.starts_with('+');
  };
  return request.consume_message_orderly == stored.consume_message_orderly &&
         request.consume_timeout_minute == stored.consume_timeout_minute &&
         request.group_retry_policy == stored.group_retry_policy && std::ranges::all_of(request.attributes, has_change);
}

boost::json::object group_settings_json(const wire::SubscriptionGroupConfig& group) {
  namespace attribute = queueing::attribute;
  boost::json::object settings{{"ordered", group.consume_message_orderly},
                               {"retry_max_times", group.retry_max_times},
                               {"retry_policy", retry_policy_json(group.group_retry_policy)},
                               {"consume_timeout_minutes", group.consume_timeout_minute}};
  const std::string parent(queueing::attribute_of(group.attributes, attribute::kLiteParent));
  if (parent.empty()) return settings;
  settings["lite_parent"] = parent;
  settings["lite_mode"] =
      queueing::attribute_of(group.attributes, attribute::kLiteModel) == "Exclusive" ? "exclusive" : "shared";
  if (group.attributes.contains(attribute::kLiteWildcard)) settings["lite_mode"] = "all";
  return settings;
}

}  // namespace gantry::cli
