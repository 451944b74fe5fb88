#include "proxy/discovery/xds_discovery.h"

#include <algorithm>
#include <boost/asio/ip/host_name.hpp>
#include <boost/asio/use_awaitable.hpp>
#include <utility>

#include "net/clock.h"
#include "proxy/discovery/xds_responses.h"
#include "wire/codes.h"

namespace gantry::proxy {

namespace asio = boost::asio;
using xds_client::TopicState;

namespace {

constexpr std::chrono::seconds kXdsSweepInterval{1};

std::optional<xds_client::Protocol> xds_protocol_named(std::string_view name) {
  for (const auto protocol : {xds_client::Protocol::delta, xds_client::Protocol::state_of_the_world}) {
    if (xds_client::to_string(protocol) == name) return protocol;
  }
  return std::nullopt;
}

bool is_route_lookup(const wire::Command& request) { return request.code == wire::request_code::kGetRouteinfoByTopic; }

// Other requests, such as pulls and ACKs, go to the broker that they name. They need only its address.
bool needs_route(const wire::Command& request) {
  return is_route_lookup(request) || routing::routed_as(request.code) == routing::kSends;
}

std::size_t parked_size(const wire::Command& request) {
  std::size_t bytes = request.body.size() + request.remark.size();
  for (const auto& [name, value] : request.fields) bytes += name.size() + value.size();
  return bytes;
}

// Suspends until the callback given to `start` is called. The coroutine resumes inside that call, so it keeps its
// place among the parked requests.
asio::awaitable<void> until_called(std::function<void(Discovery::Done)> start) {
  return asio::async_initiate<const asio::use_awaitable_t<>&, void()>(
      [start = std::move(start)](auto handler) { start(std::move(handler)); }, asio::use_awaitable);
}

}  // namespace

Result<std::unique_ptr<XdsDiscovery>> XdsDiscovery::create(asio::io_context& io, XdsConfig config) {
  auto servers = net::parse_endpoints(config.servers);
  if (!servers) return std::unexpected(servers.error());
  rpc::ClientConfig client{.servers = std::move(*servers)};
  if (config.tls) {
    auto tls = net::WatchedTls::client(*config.tls);
    if (!tls) return std::unexpected(tls.error());
    client.tls = std::move(*tls);
  }
  if (config.node_id.empty()) config.node_id = asio::ip::host_name();
  return std::make_unique<XdsDiscovery>(io, std::move(config), std::move(client));
}

XdsDiscovery::XdsDiscovery(asio::io_context& io, XdsConfig config, rpc::ClientConfig client)
    : config_(std::move(config)),
      session_({.id = config_.node_id, .cluster = config_.node_cluster}),
      cache_(session_,
             {.idle_timeout_ms = config_.idle_timeout_ms, .topics_max = static_cast<std::size_t>(config_.topics_max)}),
      connection_(io, std::move(client), xds_protocol_named(config_.protocol), session_,
                  {.on_open = [this] { on_open(); },
                   .on_update = [this](const xds_client::Update& update) { on_update(update); },
                   .on_status = [this] { on_status(); }}),
      fetch_alarm_(io, [this] { expire_fetches(); }),
      sweep_alarm_(io, [this] { sweep(); }),
      startup_alarm_(io, [this] { finish_startup(); }) {}

void XdsDiscovery::start(std::function<void()> on_update) {
  notify_ = std::move(on_update);
  connection_.start();
  sweep_alarm_.ring_after(kXdsSweepInterval);
  startup_alarm_.ring_after(kDiscoveryTimeout);
}

void XdsDiscovery::stop() {
  if (std::exchange(stopped_, true)) return;
  notify_ = [] {};
  connection_.stop();
  for (net::Alarm* alarm : {&fetch_alarm_, &sweep_alarm_, &startup_alarm_}) alarm->stop();
  finish_startup();
  parked_.fail_all({Errc::cancelled, "the proxy is stopping"});
}

DiscoveryState XdsDiscovery::state() const {
  if (starting_) return DiscoveryState::pending;
  return connection_.status().connected ? DiscoveryState::live : DiscoveryState::stale;
}

void XdsDiscovery::refresh(Done done) {
  if (starting_) return waiting_for_startup_.push_back(std::move(done));
  seek_masters();
  done();  // The control plane pushes every change.
}

// Gantry's control plane takes a repeated subscription to the list of brokers as a request to look for new masters.
void XdsDiscovery::seek_masters() {
  constexpr std::int64_t kSeekIntervalMs = 90;
  if (stopped_ || !cache_.has_broker_list() || net::steady_now_ms() < next_seek_ms_) return;
  if (session_.protocol() != xds_client::Protocol::delta || !session_.server_reports_missing()) return;
  next_seek_ms_ = net::steady_now_ms() + kSeekIntervalMs;
  session_.request_again(xds::Type::endpoints, std::string(xds::kAllBrokersCluster));
  connection_.flush_soon();
}

bool XdsDiscovery::is_pending(std::string_view name, const wire::Command& request) {
  const xds_client::Topic* topic = cache_.use(name);
  if (topic != nullptr && topic->state == TopicState::ready) return false;
  if (!needs_route(request) && cache_.has_broker_list()) return false;
  if (topic == nullptr || topic->deadline_ms || topic->state == TopicState::unavailable) return true;
  return is_route_lookup(request) && cache_.can_recheck(*topic);
}

void XdsDiscovery::load(std::string topic, const wire::Command& request, Loaded done) {
  if (!needs_route(request)) done = [proceed = std::move(done)](const Result<void>&) mutable { proceed({}); };
  fetch(topic, parked_size(request), std::move(done));
}

void XdsDiscovery::fetch(const std::string& name, std::size_t request_bytes, Loaded done) {
  if (stopped_) return done(fail(Errc::cancelled, "the proxy is stopping"));
  const auto topic = cache_.fetch(name, net::steady_now_ms());
  if (!topic && topic.error().code == Errc::not_found) return done({});
  if (!topic) return done(std::unexpected(topic.error()));
  if (!(*topic)->deadline_ms) return done(outcome_of(name));
  connection_.flush_soon();
  arm_fetch_alarm();
  parked_.park(name, request_bytes, std::move(done));
}

// Succeeds if the topic is known to exist or to be missing.
Result<void> XdsDiscovery::outcome_of(const std::string& name) const {
  const xds_client::Topic* topic = cache_.find(name);
  if (topic != nullptr && (topic->state == TopicState::ready || topic->state == TopicState::missing)) return {};
  std::string reason = connection_.status().error;
  if (reason.empty()) reason = cache_.server_stale_reason();
  if (reason.empty()) reason = topic == nullptr ? "it is not loaded" : topic->problem;
  return fail(Errc::unavailable, "no route for topic {} from the control plane: {}", name, reason);
}

void XdsDiscovery::resume(const std::vector<std::string>& topics) {
  for (const std::string& topic : topics) parked_.resume(topic, outcome_of(topic));
}

asio::awaitable<Result<void>> XdsDiscovery::wait_for_topic(std::string name, Deadline deadline) {
  const xds_client::Topic* topic = cache_.use(name);
  if (topic != nullptr && topic->state != TopicState::loading) co_return outcome_of(name);

  struct Wait {
    std::optional<Result<void>> result;
    Done resume;
  };
  const auto wait = std::make_shared<Wait>();
  fetch(name, 0, [wait](Result<void> result) {
    wait->result = std::move(result);
    if (wait->resume) std::exchange(wait->resume, nullptr)();
  });
  if (wait->result) co_return *wait->result;
  if (std::chrono::steady_clock::now() >= deadline) co_return outcome_of(name);
  auto fetched = until_called([&wait](Done done) { wait->resume = std::move(done); });
  co_await std::move(fetched);
  co_return *wait->result;
}

asio::awaitable<Result<rocketmq::Route>> XdsDiscovery::route(std::string name, Deadline deadline) {
  const Result<void> loaded = co_await wait_for_topic(name, deadline);
  if (!loaded) co_return std::unexpected(loaded.error());
  const xds_client::Topic* topic = cache_.find(name);
  if (topic == nullptr || topic->state != TopicState::ready)
    co_return fail(Errc::not_found, "topic {} does not exist", name);
  rocketmq::Route route{std::move(name), topic->route->data.broker_datas, topic->route->data.queue_datas};
  co_return route;
}

asio::awaitable<Result<wire::Command>> XdsDiscovery::query(wire::Command request) {
  if (is_route_lookup(request)) {
    std::string topic(request.fields.get("topic"));
    const Result<void> loaded = co_await wait_for_topic(std::move(topic), Deadline::max());
    if (!loaded) co_return std::unexpected(loaded.error());
    co_return xds_name_server_response(request, cache_);
  }
  if (starting_) {
    auto started = until_called([this](Done done) { refresh(std::move(done)); });
    co_await std::move(started);
  }
  if (state() != DiscoveryState::live && brokers().empty())
    co_return fail(Errc::unavailable, "control plane {} has not responded", config_.servers);
  co_return xds_name_server_response(request, cache_);
}

bool XdsDiscovery::has_cached_route(std::string_view name, std::string_view broker) const {
  const xds_client::Topic* topic = cache_.find(name);
  return topic != nullptr && topic->route &&
         std::ranges::count(topic->route->data.queue_datas, broker, &wire::QueueData::broker_name) > 0;
}

std::shared_ptr<const routing::Route> XdsDiscovery::rule_for(const routing::Request& request) const {
  const xds_client::Topic* topic = cache_.find(request.topic);
  if (topic == nullptr || !topic->route) return nullptr;
  return {topic->route, &topic->route->rule_for(request)};
}

void XdsDiscovery::on_open() {
  cache_.retry_unavailable(net::steady_now_ms());
  arm_fetch_alarm();
}

void XdsDiscovery::on_update(const xds_client::Update& update) {
  const std::vector<std::string> fetched = cache_.apply(update, net::steady_now_ms());
  if (cache_.has_broker_list() || !brokers().empty()) finish_startup();
  notify_();
  resume(fetched);
}

void XdsDiscovery::on_status() {
  if (!connection_.status().connected) finish_startup();
  notify_();
}

void XdsDiscovery::finish_startup() {
  if (!std::exchange(starting_, false)) return;
  notify_();
  for (Done& done : std::exchange(waiting_for_startup_, {})) done();
}

void XdsDiscovery::arm_fetch_alarm() {
  if (const auto deadline_ms = cache_.next_deadline_ms())
    fetch_alarm_.ring_after(std::chrono::milliseconds(*deadline_ms - net::steady_now_ms()));
}

void XdsDiscovery::expire_fetches() {
  const std::vector<std::string> expired = cache_.expire_fetches(net::steady_now_ms());
  fetch_timeouts_ += expired.size();
  arm_fetch_alarm();
  resume(expired);
}

void XdsDiscovery::sweep() {
  sweep_alarm_.ring_after(kXdsSweepInterval);
  cache_.sweep(net::steady_now_ms());
  connection_.flush_soon();
  notify_();
}

XdsView XdsDiscovery::view() const {
  XdsView view = xds_view_of(session_, cache_);
  view.now_ms = net::steady_now_ms();
  view.servers = config_.servers;
  view.node_id = config_.node_id;
  view.connection = connection_.status();
  view.parked_requests = parked_.count();
  view.parked_bytes = parked_.bytes();
  view.parked_overflows = parked_.overflows();
  view.fetch_timeouts = fetch_timeouts_;
  return view;
}

}  // namespace gantry::proxy
