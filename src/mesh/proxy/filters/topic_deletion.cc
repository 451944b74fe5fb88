// Completes `mqadmin deleteTopic`, which deletes a topic from the brokers and then its route from the name servers.
//
// Name servers have no access control, so the proxy only deletes a route whose brokers no longer have the topic. That
// leaves the authorization to the brokers.
#include <algorithm>
#include <chrono>
#include <deque>

#include "proxy/filters/registry.h"
#include "proxy/upstream/upstream_session.h"
#include "wire/codes.h"

namespace gantry::proxy {

namespace asio = boost::asio;
namespace code = wire::request_code;
namespace rc = wire::response_code;

namespace {

// Shared by all connections, because the two steps arrive on different ports.
class TopicDeleter {
 public:
  explicit TopicDeleter(const FilterEnvironment& environment)
      : scope_(environment.scope), clusters_(environment.clusters) {}

  FilterStatus delete_from_broker(const FilterContext& context, ActiveRequest& request) {
    if (clusters_.on_demand() != nullptr) {  // The second step would fail.
      context.take(request).reply.send(
          rc::kRequestCodeNotSupported,
          "this proxy does not change name servers: delete the topic through the real name server");
      return FilterStatus::stop;
    }
    Deletion deletion{std::string(request.command.fields.get("topic")), std::string(request.broker_name())};
    if (request.command.is_oneway() || deletion.topic.size() > kTopicBytesMax) return FilterStatus::next;
    if (const auto masters = clusters_.masters(); !request.broker && masters.size() == 1)
      deletion.broker = clusters_.locate(masters.front()).broker;
    on_response(request, [this, deletion = std::move(deletion)](const wire::Command& response) {
      if (response.code != rc::kSuccess) return;
      if (recent_.size() == kRecentMax) recent_.pop_front();
      recent_.push_back(deletion);
    });
    return FilterStatus::next;
  }

  FilterStatus delete_route(const FilterContext& context, ActiveRequest& request) {
    scope_.spawn("a topic deletion", delete_routes(context, context.take(request)));
    return FilterStatus::stop;
  }

 private:
  static constexpr std::size_t kRecentMax = 1'024;
  static constexpr std::chrono::seconds kRecentFor{30};
  struct Deletion {
    std::string topic, broker;
    std::chrono::steady_clock::time_point at = std::chrono::steady_clock::now();
  };

  asio::awaitable<void> delete_routes(FilterContext context, ActiveRequest request) {
    const auto busy = request.session->keep_busy();
    const std::vector<ClusterPtr> clusters = clusters_.all();
    Result<void> outcome;
    for (const ClusterPtr& cluster : clusters) {
      auto deleted = co_await delete_route_in(*cluster, context, request.command);
      if (!deleted) outcome = std::move(deleted);
    }
    if (!outcome) co_return request.reply.fail(outcome.error());
    request.reply.send(rc::kSuccess);
  }

  asio::awaitable<Result<void>> delete_route_in(const Cluster& cluster, const FilterContext& context,
                                                const wire::Command& request) {
    const std::string topic(request.fields.get("topic"));
    auto lookup = wire::make_request(code::kGetRouteinfoByTopic);
    lookup.fields.add("topic", topic);
    const auto response = co_await cluster.discovery->query(std::move(lookup));
    if (!response) co_return std::unexpected(response.error());
    if (response->code == rc::kTopicNotExist) co_return Result<void>();
    const auto route = rocketmq::decode_route(topic, response->body);
    if (!route) co_return std::unexpected(route.error());

    const std::string_view scope = request.fields.get("clusterName");
    bool is_in_scope = false;
    for (const wire::BrokerData& broker : route->brokers) {
      if (!scope.empty() && broker.cluster != scope) continue;
      is_in_scope = true;
      const bool is_deleted = co_await is_deleted_from(broker.broker_name, topic, context);
      if (!is_deleted || clusters_.owner(broker.broker_name) != &cluster)
        co_return fail(Errc::permission_denied,
                       "the proxy does not change name servers while broker {} of cluster {} may still have topic {}: "
                       "delete it there first, or use the real name server",
                       broker.broker_name, cluster.name, topic);
    }
    if (!is_in_scope) co_return Result<void>();
    co_return co_await cluster.discovery->delete_route(request);
  }

  // Brokers with ACL reject the unsigned query, so a deletion that this proxy has just forwarded also counts.
  asio::awaitable<bool> is_deleted_from(const std::string& broker, const std::string& topic,
                                        const FilterContext& context) {
    auto query = wire::make_request(code::kGetTopicStatsInfo);
    query.fields.add("topic", topic);
    const std::int32_t result = (co_await context.call(std::move(query), broker, kDiscoveryTimeout)).code;
    if (result == rc::kTopicNotExist || result == rc::kSuccess) co_return result == rc::kTopicNotExist;
    const auto since = std::chrono::steady_clock::now() - kRecentFor;
    co_return std::ranges::any_of(recent_, [&](const Deletion& deletion) {
      return deletion.at >= since && deletion.topic == topic && deletion.broker == broker;
    });
  }

  net::Scope& scope_;
  const Clusters& clusters_;
  std::deque<Deletion> recent_;
};

class TopicDeletionFilter final : public Filter {
 public:
  TopicDeletionFilter(FilterContext context, TopicDeleter& deleter) : context_(std::move(context)), deleter_(deleter) {}

  FilterStatus on_request(ActiveRequest& request) override {
    if (request.command.code == code::kDeleteTopicInBroker) return deleter_.delete_from_broker(context_, request);
    if (request.command.code == code::kDeleteTopicInNamesrv) return deleter_.delete_route(context_, request);
    return FilterStatus::next;
  }

 private:
  const FilterContext context_;
  TopicDeleter& deleter_;
};

}  // namespace

FilterFactory topic_deletion_filter(const FilterEnvironment& environment) {
  return [deleter = std::make_shared<TopicDeleter>(environment)](FilterContext context) {
    return std::make_shared<TopicDeletionFilter>(std::move(context), *deleter);
  };
}

}  // namespace gantry::proxy
