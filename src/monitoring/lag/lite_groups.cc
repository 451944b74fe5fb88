#include "lag/lite_groups.h"

#include <algorithm>
#include <utility>

#include "net/clock.h"
#include "queueing/lite_topics.h"
#include "rocketmq/identity.h"
#include "wire/codes.h"

namespace gantry::lag {
namespace {

constexpr int kLiteTopicsListedMax = 1'000;  // With more of them behind, the age is unknown.
constexpr std::size_t kKindsMax = 50'000;    // Then all are forgotten.

LiteLag unknown_lite_lag(const std::string& broker, std::string_view reason) {
  return {.queue = {.broker = broker}, .unknown = {fmt::format("{}: lite topics: {}", broker, reason)}};
}

}  // namespace

bool may_be_lite(const FactsByQueue& facts) {
  bool has_messages = false;
  for (const auto& [id, queue] : facts) {
    if (queue.consumer_offset.value_or(0) > 0 || queue.committed == true) return false;
    has_messages = has_messages || queue.broker_offset.value_or(0) > 0;
  }
  return has_messages;
}

LiteLag lite_lag_of(const std::string& broker, const wire::LiteGroupInfo& info, const LagNeeds& needs,
                    std::int64_t now_ms) {
  if (info.lag < 0) return unknown_lite_lag(broker, "the broker reports a negative lag");
  LiteLag result{.queue = {.broker = broker, .lag = info.lag}};
  if (info.in_flight || info.lag == 0) {
    result.queue.in_flight = std::clamp<std::int64_t>(info.in_flight.value_or(0), 0, info.lag);
    result.queue.ready = info.lag - *result.queue.in_flight;
  } else if (needs.consumers) {
    result.unknown.emplace_back(fmt::format("{}: messages in flight: {}", broker, kPopNotTold), Cause::pop_unreported);
  }
  if (!info.in_flight)
    result.estimate = "lite topics from which the group has never received a message are not counted";

  std::int64_t unlisted = info.lag, oldest_ms = now_ms;
  for (const wire::LiteLagInfo& lite : info.largest) {
    if (lite.oldest_stored_ms <= 0) continue;
    unlisted -= std::clamp<std::int64_t>(lite.lag, 0, unlisted);
    oldest_ms = std::min(oldest_ms, lite.oldest_stored_ms);
  }
  if (unlisted == 0) {
    result.queue.oldest_age_ms = now_ms - oldest_ms;
  } else if (needs.age) {
    result.unknown.push_back(
        fmt::format("{}: age: over {} lite topics are behind, or their oldest messages have expired", broker,
                    kLiteTopicsListedMax));
  }
  return result;
}

// Apache's brokers create a group when they are asked about it alone, so this reads the list of all groups.
boost::asio::awaitable<Result<LiteGroups::Kind>> LiteGroups::kind_at_apache(rocketmq::AdminQueries admin,
                                                                            std::string address, LagQuery query) {
  constexpr std::chrono::seconds kKeptFor{30};
  const auto key = std::tuple(address, query.topic, query.group);
  const auto now = std::chrono::steady_clock::now();
  const auto known = kinds_.find(key);
  if (known != kinds_.end() && now < known->second.until) co_return known->second.kind;
  const bool was_lite = known != kinds_.end() && known->second.kind != Kind::ordinary;

  Kind kind = Kind::ordinary;
  const auto topic = co_await admin.topic_config(address, query.topic);
  if (!topic && (was_lite || topic.error().code == Errc::timeout)) co_return std::unexpected(topic.error());
  if (topic && queueing::attribute_of(topic->attributes, queueing::attribute::kMessageType) == "LITE") {
    const auto groups = co_await admin.groups(address);
    if (!groups) co_return std::unexpected(groups.error());
    const auto group = groups->subscription_group_table.find(query.group);
    if (group != groups->subscription_group_table.end() &&
        queueing::attribute_of(group->second.attributes, queueing::attribute::kLiteParent) == query.topic)
      kind = group->second.attributes.contains(queueing::attribute::kLiteWildcard) ? Kind::wildcard : Kind::lite;
  }
  if (kinds_.size() >= kKindsMax) kinds_.clear();
  kinds_[key] = {kind, now + kKeptFor};
  co_return kind;
}

boost::asio::awaitable<Fact<LiteLag>> LiteGroups::read(rocketmq::AdminQueries admin, TopicBroker broker, LagQuery query,
                                                       bool is_embedded) {
  namespace code = wire::response_code;
  // Until a group is known to be lite, a failure leaves the lag by its offsets, which is an upper bound.
  const auto key = std::tuple(broker.address, query.topic, query.group);
  const auto failed = [&](const std::string& reason) -> Fact<LiteLag> {
    const auto known = kinds_.find(key);
    if (known != kinds_.end() && known->second.kind != Kind::ordinary) return unknown_lite_lag(broker.name, reason);
    return Result<LiteLag>(fail(Errc::unavailable, "{}", reason));
  };
  if (!is_embedded) {
    const auto kind = co_await kind_at_apache(admin, broker.address, query);
    if (!kind) co_return failed(kind.error().message);
    if (*kind == Kind::ordinary) co_return std::nullopt;
    if (*kind == Kind::wildcard)
      co_return unknown_lite_lag(
          broker.name, "the group reads all of them, but Apache's brokers count only those from which it has received");
  }
  if (admin.out_of_time()) co_return failed("the deadline has passed");
  wire::Command request = wire::make_request(wire::request_code::kGetLiteGroupInfo);
  request.fields.add("group", query.group);
  request.fields.add("topK", std::to_string(query.needs.age ? kLiteTopicsListedMax : 1));
  request.fields.add("topic", query.topic);  // This and the next one are for a proxy on the way.
  request.fields.add("bname", broker.name);
  const auto response = co_await cluster_->call(broker.address, std::move(request));
  if (!response) co_return failed(response.error().message);
  if (response->code == code::kInvalidParameter || response->code == code::kSubscriptionGroupNotExist ||
      response->code == code::kRequestCodeNotSupported)
    co_return std::nullopt;
  if (response->code != code::kSuccess) co_return failed(response->remark);
  const auto info = wire::decode_body<wire::LiteGroupInfo>(response->body);
  if (!info) co_return failed(info.error().message);
  if (info->parent_topic != query.topic) co_return std::nullopt;
  if (is_embedded && kinds_.size() < kKindsMax) kinds_[key].kind = Kind::lite;
  co_return lite_lag_of(broker.name, *info, query.needs, net::unix_now_ms());
}

}  // namespace gantry::lag
