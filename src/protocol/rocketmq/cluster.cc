#include "rocketmq/cluster.h"

#include <fmt/ranges.h>

#include <algorithm>

#include "base/invariant.h"
#include "base/shell_word.h"
#include "base/sweep.h"
#include "net/endpoint.h"
#include "queueing/mode_record.h"
#include "queueing/topic_names.h"
#include "rocketmq/broker_versions.h"
#include "rocketmq/client_endpoint.h"
#include "rocketmq/connection_advice.h"
#include "rocketmq/identity.h"
#include "rocketmq/member_reports.h"
#include "rocketmq/wakeup.h"
#include "wire/bodies/route.h"
#include "wire/body.h"
#include "wire/codes.h"
#include "wire/fields.h"
#include "wire/headers/offset.h"
#include "wire/headers/route.h"

namespace gantry::rocketmq {
namespace {

namespace asio = boost::asio;

std::string first_line(std::string_view remark) {
  constexpr std::size_t kShownMax = 300;  // Java remarks can hold stack traces
  return std::string(remark.substr(0, std::min(remark.find('\n'), kShownMax)));
}

Errc errc_of(std::int32_t code, std::string_view remark) {
  namespace rc = wire::response_code;
  switch (code) {
    case rc::kTopicNotExist:
    case rc::kSubscriptionGroupNotExist:
    case rc::kQueryNotFound:
    case rc::kConsumerNotOnline:
    case rc::kSubscriptionNotExist: return Errc::not_found;
    case rc::kSystemBusy:
    case rc::kServiceNotAvailable:
    case rc::kSlaveNotAvailable:
    case rc::kFlushDiskTimeout:
    case rc::kFlushSlaveTimeout:
    case rc::kControllerNotLeader: return Errc::unavailable;
    case rc::kControllerJraftInternalError: return Errc::timeout;  // a controller: the outcome is unknown
    case rc::kFlowControl: return Errc::resource_exhausted;
    case rc::kNoPermission: return Errc::permission_denied;
    case rc::kVersionNotSupported:
    case rc::kRequestCodeNotSupported: return Errc::unimplemented;
    case rc::kMessageIllegal:
    case rc::kSubscriptionParseFailed:
    case rc::kControllerInvalidRequest:
    case rc::kInvalidParameter: return Errc::invalid_argument;
    default: break;
  }
  // Apache's proxy reports a denial as a system error.
  if (remark.contains("has no permission to access")) return Errc::permission_denied;
  // ACL refusals have no code of their own in 4.x and the first 5.x: the remark names the exception
  if (remark.find("AclException") != std::string_view::npos || remark.find("uthentication") != std::string_view::npos) {
    return Errc::unauthenticated;
  }
  return Errc::internal;
}

}  // namespace

Error error_of_response(const wire::Command& response, std::string_view what) {
  const Errc code = errc_of(response.code, response.remark);
  std::string message = fmt::format("{} answered {}: {}", what, response.code,
                                    response.remark.empty() ? "no reason given" : first_line(response.remark));
  if (code == Errc::unauthenticated || code == Errc::permission_denied) {
    message += ": check --access-key and --secret-key, and what this user may do";
  }
  return Error{code, std::move(message)};
}

Error error_of_name_server(const wire::Command& response, std::string_view address) {
  Error error = error_of_response(response, address.empty() ? "name server" : fmt::format("name server {}", address));
  if (error.code == Errc::unimplemented) error.message += ": " + connection_advice(kNameServer, address, error);
  return error;
}

Cluster::Cluster(asio::io_context& io, ClusterConfig config, std::vector<std::string> name_servers)
    : io_(io), config_(std::move(config)), name_servers_(std::move(name_servers)) {
  remoting::ClientConfig client;
  client.connect_timeout = config_.connect_timeout;
  client.tls = config_.tls;
  if (config_.credentials) signing_ = std::make_shared<wire::Credentials>(*config_.credentials);
  if (signing_ || !config_.namespace_v2.empty()) {
    client.sign = [credentials = signing_, name_space = config_.namespace_v2](wire::Command& request) {
      if (!name_space.empty()) {
        request.fields.set("nsd", "true");
        request.fields.set("ns", name_space);
      }
      if (credentials) wire::sign(request, *credentials);
    };
  }
  client_ = std::make_unique<remoting::Client>(io_, std::move(client));
  queries_ = std::make_unique<NameServers>(io_, *client_, name_servers_,
                                           [this](const std::string& topic) { forget_route(topic); });
  group_requests_ = std::make_unique<GroupRequests>(*client_);
  reports_ = std::make_unique<MemberReports>(*this);
}

Cluster::~Cluster() = default;

Result<std::shared_ptr<Cluster>> Cluster::create(asio::io_context& io, ClusterConfig config) {
  auto endpoints = net::parse_endpoints(without_scheme(config.name_servers));
  if (!endpoints) return std::unexpected(in_context("name servers", endpoints.error()));
  std::vector<std::string> addresses;
  for (const net::Endpoint& endpoint : *endpoints) addresses.push_back(net::to_string(endpoint));
  return std::shared_ptr<Cluster>(new Cluster(io, std::move(config), std::move(addresses)));
}

std::string Cluster::full_name(std::string_view name) const {
  return queueing::with_namespace(instance_of(config_.name_servers), name);
}

std::chrono::milliseconds Cluster::time_for_a_request(Deadline deadline) const {
  if (deadline == kNoDeadline) return config_.request_timeout;
  const auto left = std::chrono::floor<std::chrono::milliseconds>(deadline - std::chrono::steady_clock::now());
  if (left < config_.request_timeout / 4) return std::chrono::milliseconds::zero();
  return std::min(config_.request_timeout, left);
}

asio::awaitable<Result<MergedResponse>> Cluster::query_name_servers(wire::Command request, Deadline deadline) {
  struct Pending {
    explicit Pending(asio::io_context& io) : finished(io) {}
    std::optional<Result<MergedResponse>> result;
    Wakeup finished;
  };
  const auto pending = std::make_shared<Pending>(io_);
  if (const auto time = time_for_a_request(deadline); time == std::chrono::milliseconds::zero()) {
    pending->result = fail(Errc::unavailable, "the deadline has passed");
  } else {
    queries_->query(request, time, [pending](Result<MergedResponse> result) {
      pending->result = std::move(result);
      pending->finished.notify();
    });
  }
  while (!pending->result) co_await pending->finished.wait(kUntilWoken);
  Result<MergedResponse>& result = *pending->result;
  if (result || result.error().code == Errc::cancelled) co_return std::move(result);
  const std::string& reasons = result.error().message;
  co_return fail(result.error().code, "cannot reach name server {} ({}): {}", fmt::join(name_servers_, ";"), reasons,
                 connection_advice(kNameServer, name_servers_.back(), result.error()));
}

asio::awaitable<Result<wire::Command>> Cluster::ask_name_server(wire::Command request, Deadline deadline) {
  auto merged = co_await query_name_servers(std::move(request), deadline);
  if (!merged) co_return std::unexpected(merged.error());
  co_return std::move(merged->response);
}

asio::awaitable<Result<std::set<std::string>>> Cluster::named_brokers(Deadline deadline) {
  auto merged = co_await query_name_servers(wire::make_request(wire::request_code::kGetBrokerClusterInfo), deadline);
  if (!merged) co_return std::unexpected(merged.error());
  if (merged->response.code != wire::response_code::kSuccess)
    co_return std::unexpected(error_of_name_server(merged->response, merged->name_server));
  const auto info = wire::decode_body<wire::ClusterInfo>(merged->response.body);
  if (!info) co_return std::unexpected(info.error());
  std::set<std::string> names;
  for (const auto& [name, broker] : info->broker_addr_table) names.insert(name);
  co_return names;
}

std::optional<Route> Cluster::fresh_route(const std::string& topic) const {
  const auto known = routes_.find(topic);
  const bool is_fresh = known != routes_.end() && !known->second.stale &&
                        std::chrono::steady_clock::now() - known->second.at < config_.route_max_age;
  return is_fresh ? std::optional(known->second.route) : std::nullopt;
}

namespace {
constexpr std::chrono::minutes kForgottenMax{2};
constexpr std::chrono::seconds kRecentRouteMaxAge{1};
}

asio::awaitable<Result<Route>> Cluster::route(std::string topic, Freshness freshness, Deadline deadline) {
  if (freshness == Freshness::cached) {
    if (auto fresh = fresh_route(topic)) co_return std::move(*fresh);
  }
  const auto now = std::chrono::steady_clock::now();
  auto cached = routes_.find(topic);
  const bool is_usable = cached != routes_.end() && !cached->second.stale;
  if (is_usable && freshness == Freshness::recent && now - cached->second.answered_at < kRecentRouteMaxAge)
    co_return cached->second.route;
  // who comes while we ask is given the old one, and does not ask too
  if (is_usable && freshness != Freshness::recent)
    cached->second.at = now - config_.route_max_age + config_.request_timeout;
  wire::GetRouteInfoRequestHeader header;
  header.topic = topic;
  header.accept_standard_json_only = true;
  auto request = wire::make_request(wire::request_code::kGetRouteinfoByTopic, header);
  auto merged = co_await query_name_servers(std::move(request), deadline);
  if (!merged) {
    cached = routes_.find(topic);  // looked up again: others ran meanwhile
    if (freshness != Freshness::now && cached != routes_.end()) co_return cached->second.route;
    co_return std::unexpected(merged.error());
  }
  const wire::Command& response = merged->response;
  if (response.code == wire::response_code::kTopicNotExist) {
    const auto named = co_await named_brokers(deadline);
    cached = routes_.find(topic);
    // a name server that was restarted knows a topic again when its brokers have registered, which they do every 30 s
    if (freshness != Freshness::now && cached != routes_.end() && now - cached->second.answered_at < kForgottenMax &&
        named &&
        std::ranges::any_of(
            cached->second.route.brokers,
            [&](const wire::BrokerData& broker) { return !named->contains(broker.broker_name); }))
      co_return cached->second.route;
    routes_.erase(topic);
    if (named && named->empty())
      co_return fail(Errc::unavailable, "topic {}: no broker is registered with name server {}: is one running?", topic,
                     merged->name_server);
    co_return fail(Errc::not_found,
                   "topic {0} does not exist, or its broker is down (see: gantry doctor); to create it: gantry topic "
                   "create --topic {1}",
                   topic, as_shell_word(topic));
  }
  if (response.code != wire::response_code::kSuccess) {
    co_return std::unexpected(error_of_name_server(response, merged->name_server));
  }
  auto route = decode_route(topic, response.body);
  if (!route) co_return std::unexpected(route.error());
  route->disagreement = summarize(merged->disagreements);
  route->disputed_masters = std::move(merged->disputed_masters);
  constexpr std::size_t kRoutesMax = 65'536;
  static constexpr std::chrono::minutes kUnusedFor{15};
  sweep_before_insert(routes_, topic, [&](const CachedRoute& old) { return now - old.at > kUnusedFor; });
  if (routes_.size() >= kRoutesMax) routes_.clear();
  routes_[topic] = {*route, now, now, false};
  co_return route;
}

asio::awaitable<Result<wire::Command>> Cluster::call(std::string address, wire::Command request,
                                                     std::optional<std::chrono::milliseconds> timeout) {
  const std::chrono::milliseconds limit = timeout.value_or(config_.request_timeout);
  if (first_version_with(request.code) > 0) return call_if_known(std::move(address), std::move(request), limit);
  if (request.code != wire::request_code::kGetConsumerRunningInfo)
    return call_broker(std::move(address), std::move(request), limit);
  invariant(static_cast<bool>(request.fields.find(queueing::kSwitchField)), "reports are requested through reports()");
  return reports_->ask_proxy(std::move(address), std::move(request), limit);
}

void Cluster::stop() {
  reports_->stop();
  client_->stop();
}

bool Cluster::may_know(const std::string& address, std::int32_t request_code) const {
  const auto version = versions_.find(address);
  // A server that states no version is no Apache broker.
  return version == versions_.end() || version->second == 0 || version->second >= first_version_with(request_code);
}

asio::awaitable<Result<wire::Command>> Cluster::call_if_known(std::string address, wire::Command request,
                                                              std::chrono::milliseconds timeout) {
  if (!versions_.contains(address)) {  // Any response states the version, even a denial.
    wire::GetMinOffsetRequestHeader header;
    header.topic = request.fields.find("topic") ? request.fields.get("topic") : "SELF_TEST_TOPIC";
    wire::Command probe = wire::make_request(wire::request_code::kGetMinOffset, header);
    auto response = co_await call_broker(address, std::move(probe), timeout);
    if (!response) co_return response;
  }
  if (may_know(address, request.code)) co_return co_await call_broker(std::move(address), std::move(request), timeout);
  co_return wire::make_response(
      request, wire::response_code::kRequestCodeNotSupported,
      fmt::format("RocketMQ {} does not have request {}", version_name(versions_[address]), request.code));
}

asio::awaitable<Result<wire::Command>> Cluster::call_broker(std::string address, wire::Command request,
                                                            std::chrono::milliseconds timeout) {
  constexpr std::size_t kVersionsMax = 10'000;  // Then all are forgotten.
  auto response = co_await client_->call(address, std::move(request), timeout);
  if (versions_.size() >= kVersionsMax) versions_.clear();
  if (response) versions_[address] = response->version;
  if (!response && response.error().message.find(address) == std::string::npos) {
    co_return std::unexpected(in_context("broker " + address, response.error()));
  }
  co_return response;
}

asio::awaitable<Result<wire::Command>> Cluster::call_name_server(std::string address, wire::Command request) {
  auto response = co_await client_->call(address, std::move(request), config_.request_timeout);
  if (!response && response.error().message.find(address) == std::string::npos)
    co_return std::unexpected(in_context("name server " + address, response.error()));
  if (response && response->code != wire::response_code::kSuccess)
    co_return std::unexpected(error_of_name_server(*response, address));
  co_return response;
}

asio::awaitable<Result<wire::Command>> Cluster::call_ok(std::string address, wire::Command request,
                                                        std::optional<std::chrono::milliseconds> timeout) {
  auto response = co_await call(address, std::move(request), timeout);
  if (response && response->code != wire::response_code::kSuccess) {
    co_return std::unexpected(error_of_response(*response, "broker " + address));
  }
  co_return response;
}

}  // namespace gantry::rocketmq
